apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: 5spot-reclaim-agent
  namespace: 5spot-node-agent
spec:
  template:
    spec:
      containers:
      - name: agent
        args: [run, --from-cluster, --metrics-port=9479]
        # The chart replaces this list, so it repeats NODE_NAME.
        env:
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        # For spec.reclaim.onUnlock. This path needs no volume, and outlasts a restart of the bus.
        - name: DBUS_SYSTEM_BUS_ADDRESS
          value: unix:path=/proc/1/root/run/dbus/system_bus_socket
        readinessProbe:
          httpGet:
            host: 127.0.0.1
            port: 9479
            path: /readyz
          periodSeconds: 5
        # No CPU limit: with 50m, the first match is 30 ms late.
        resources:
          requests:
            cpu: 10m
            memory: 32Mi
          limits:
            memory: 64Mi
        securityContext:
          # Root could end the processes of the host.
          runAsNonRoot: true
          runAsUser: 65534
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
            add: [NET_ADMIN, SYS_PTRACE]
          seccompProfile:
            type: RuntimeDefault
          appArmorProfile:
            type: Unconfined
          seLinuxOptions:
            type: spc_t
        volumeMounts:
        - name: configuration
          mountPath: /etc/5spot
        - name: run
          mountPath: /run/5spot
      volumes:
      - name: configuration
        emptyDir: {}
      # For a request that waits during a restart of the container.
      - name: run
        emptyDir:
          medium: Memory
          sizeLimit: 1Mi
