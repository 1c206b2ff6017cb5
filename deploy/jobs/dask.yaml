# Dask with its workers on lent hosts. It needs the Secret `dask`: see docs/engines.md#dask.
apiVersion: v1
kind: ConfigMap
metadata:
  name: dask
data:
  main.py: |
    import os
    import time
    from pathlib import Path

    from distributed import Client, LocalCluster, as_completed

    RESULTS = [Path(f"/work/dask-{index}.result") for index in range(8)]

    def work(index):
        time.sleep(5)  # your work
        return sum(step + index for step in range(1, 101))

    def write(path, result):
        with open(f"{path}.new", "w") as file:
            print(result, file=file, flush=True)
            os.fsync(file)
        os.replace(file.name, path)
        print(path.name, result, flush=True)

    scheduler = LocalCluster(n_workers=0, protocol="tls", host=os.environ["POD_IP"],
                             scheduler_port=8786, dashboard_address="127.0.0.1:8787")
    with scheduler, Client(scheduler) as client:
        missing = [index for index, path in enumerate(RESULTS) if not path.exists()]
        indexes = dict(zip(client.map(work, missing), missing))
        for future in as_completed(indexes):
            result = future.result()
            future.release()  # or Dask computes it again when its worker leaves
            write(RESULTS[indexes[future]], result)
    print("total", sum(int(path.read_text()) for path in RESULTS))
  dask.yaml: |
    distributed:
      scheduler:
        allowed-failures: 10000  # mornings and reclaims count, for each task
        worker-saturation: 1.0  # fewer tasks wait behind a busy worker while other hosts open
      comm:
        require-encryption: true
        tls:
          ca-file: /tls/dask.pem
          scheduler: {cert: /tls/dask.pem}
          worker: {cert: /tls/dask.pem}
          client: {cert: /tls/dask.pem}
---
apiVersion: v1
kind: Service
metadata:
  name: dask
spec:
  clusterIP: None
  selector: {job-name: dask}
---
apiVersion: batch/v1
kind: Job  # the program and the scheduler
metadata:
  name: dask
spec:
  backoffLimit: 3  # for crashes and power cuts of the permanent Node
  podFailurePolicy:
    rules:
    - {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}
    - {action: FailJob, onExitCodes: {operator: In, values: [1]}}  # an exception of the program
  template:
    spec:
      restartPolicy: Never
      affinity:
        nodeAffinity:  # on a permanent Node
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: node.5spot.finos.org/lent, operator: DoesNotExist}]}]
      automountServiceAccountToken: false
      securityContext: {runAsUser: 65534, fsGroup: 65534, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: main
        image: docker.io/daskdev/dask:2026.11.0
        args: [python, /etc/dask/main.py]
        env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        resources:
          requests: {cpu: 500m}
          limits: {memory: 2Gi}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        volumeMounts:
        - {name: config, mountPath: /etc/dask}
        - {name: tls, mountPath: /tls}
        - {name: work, mountPath: /work}
      volumes:
      - {name: config, configMap: {name: dask}}
      - {name: tls, secret: {secretName: dask}}
      - {name: work, emptyDir: {}}  # ends with its pod: for real work, use a claim
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dask-worker
spec:
  replicas: 4  # one for each core that you want
  selector:
    matchLabels: {app: dask-worker}
  template:
    metadata:
      labels: {app: dask-worker}
    spec:
      tolerations:
      - {key: node.5spot.finos.org/lent, operator: Exists, effect: NoSchedule}
      nodeSelector:
        node.5spot.finos.org/lent: "true"
      affinity:
        podAffinity:  # a new worker gets a core only while the program runs, on whichever Node
          requiredDuringSchedulingIgnoredDuringExecution:
          - {labelSelector: {matchLabels: {job-name: dask}}, topologyKey: kubernetes.io/os}
      automountServiceAccountToken: false
      securityContext: {runAsUser: 65534, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: main
        image: docker.io/daskdev/dask:2026.11.0
        args:
        - dask
        - worker
        - tls://dask:8786
        - --host=$(POD_IP)
        - --nthreads=1
        - --memory-limit=1.0  # all of the pod's limit; by default, Dask divides that by the host's cores
        - --no-dashboard
        - --dashboard-address=127.0.0.1:0
        env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        resources:
          requests: {cpu: 1}
          limits: {memory: 1Gi}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        volumeMounts:
        - {name: config, mountPath: /etc/dask}
        - {name: tls, mountPath: /tls}
      volumes:
      - {name: config, configMap: {name: dask}}
      - {name: tls, secret: {secretName: dask}}
