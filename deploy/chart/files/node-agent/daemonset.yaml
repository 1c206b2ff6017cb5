apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: 5spot-reclaim-agent
  namespace: 5spot-node-agent
spec:
  selector:
    matchLabels:
      app: 5spot-reclaim-agent
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels:
        app: 5spot-reclaim-agent
    spec:
      serviceAccountName: 5spot-reclaim-agent
      # The controller sets this label for machines with killIfCommands or a trigger.
      nodeSelector:
        5spot.finos.org/reclaim-agent: enabled
      tolerations:
      - operator: Exists
      priorityClassName: system-node-critical
      # With hostPID, /proc/1/root is the root folder of the host. Reading it needs SYS_PTRACE, and no security module in between.
      hostPID: true
      # The agent does not wait for the network of the pods.
      hostNetwork: true
      containers:
      - name: agent
        image: 5spot
        command: [5spot-agent]
        args: [install, --from-cluster, --host-root=/proc/1/root]
        env:
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        resources:
          requests:
            cpu: 10m
            memory: 32Mi
          limits:
            memory: 128Mi
        securityContext:
          runAsUser: 0
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
            # The installer does not use NET_ADMIN. The program has it as a file capability, and starts only where it is allowed.
            add: [NET_ADMIN, SYS_CHROOT, SYS_PTRACE]
          seccompProfile:
            type: RuntimeDefault
          appArmorProfile:
            type: Unconfined
          seLinuxOptions:
            type: spc_t
