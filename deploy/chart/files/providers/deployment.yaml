apiVersion: apps/v1
kind: Deployment
metadata:
  name: 5spot-provider
  namespace: 5spot-system
  labels:
    app: 5spot-provider
    app.kubernetes.io/part-of: 5spot
  annotations:
    # kube-downscaler would stop these pods each night, and no schedule would change.
    downscaler/exclude: "true"
spec:
  # One leads, the other stands by.
  replicas: 2
  selector:
    matchLabels:
      app: 5spot-provider
  template:
    metadata:
      labels:
        app: 5spot-provider
        app.kubernetes.io/name: 5spot
        app.kubernetes.io/component: provider
        app.kubernetes.io/part-of: 5spot
    spec:
      serviceAccountName: 5spot-provider
      # A Service named `metrics` would set METRICS_PORT.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      # Never on a Node that consents to be lent. A lent Node is closed and drained every day.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: node-restriction.kubernetes.io/5spot-namespace
                operator: DoesNotExist
      topologySpreadConstraints:
      - topologyKey: kubernetes.io/hostname
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app: 5spot-provider
        matchLabelKeys: [pod-template-hash]
      containers:
      - name: provider
        image: 5spot
        args: [provider, run]
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        ports:
        - name: metrics
          containerPort: 8080
        - name: health
          containerPort: 8081
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 5
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          initialDelaySeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        # docs/performance.md has the measurements. There is no CPU limit: it would delay changes.
        resources:
          requests:
            cpu: 20m
            memory: 96Mi
          limits:
            memory: 512Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: 5spot-provider
  namespace: 5spot-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: 5spot-provider
---
apiVersion: v1
kind: Service
metadata:
  name: provider
  namespace: 5spot-system
  labels:
    app: 5spot-provider
    app.kubernetes.io/part-of: 5spot
spec:
  selector:
    app: 5spot-provider
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
