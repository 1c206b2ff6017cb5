# Ray with its workers on lent hosts. It needs the Secret `ray`: see docs/engines.md#ray.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ray
data:
  main.py: |
    import os
    import time
    from pathlib import Path

    import ray

    RESULTS = [Path(f"/work/ray-{index}.result") for index in range(8)]

    def work(index, steps):
        time.sleep(5)  # your work
        return sum(step + index for step in steps)

    @ray.remote(max_retries=-1)  # for a lost worker; an exception is not retried
    def task(index):
        return work(index, range(1, 101))

    @ray.remote(num_cpus=1, max_restarts=-1, max_task_retries=-1)
    class Actor:
        def __init__(self):  # runs again on each new host; all later state is lost
            self.steps = range(1, 101)

        def call(self, index):
            return work(index, self.steps)

    def start(index):  # the first result comes from an actor, to show both
        return Actor.remote().call.remote(index) if index == 0 else task.remote(index)

    def write(path, result):
        with open(f"{path}.new", "w") as file:
            print(result, file=file, flush=True)
            os.fsync(file)
        os.replace(file.name, path)
        print(path.name, result, flush=True)

    ray.init(address="auto")
    paths = {start(index): path for index, path in enumerate(RESULTS) if not path.exists()}
    while paths:
        (done,), _ = ray.wait(list(paths))
        write(paths.pop(done), ray.get(done))
        del done  # Ray may compute a result again while a reference to it exists
    print("total", sum(int(path.read_text()) for path in RESULTS))
  # Without this file in its home, the head asks the metadata addresses of three clouds.
  ray_bootstrap_config.yaml: "provider: {type: local}"
---
apiVersion: v1
kind: Service
metadata:
  name: ray
spec:
  clusterIP: None
  selector: {job-name: ray}
---
apiVersion: batch/v1
kind: Job  # the program and the head
metadata:
  name: ray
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
      securityContext: {runAsUser: 1000, fsGroup: 100, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: main
        image: docker.io/rayproject/ray:2.61.0
        args:
        - sh
        - -ec
        - |
          cp /app/ray_bootstrap_config.yaml ~
          ray start --head --node-ip-address=$(POD_IP) --num-cpus=0 --num-gpus=0 --include-dashboard=false --disable-usage-stats
          exec python /app/main.py
        env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: RAY_AUTH_MODE, value: token}
        - {name: RAY_AUTH_TOKEN, valueFrom: {secretKeyRef: {name: ray, key: token}}}
        - {name: RAY_USAGE_STATS_REPORT_URL, value: "http://127.0.0.1:9"}  # even with statistics off, the head sends one report
        resources:
          requests: {cpu: 500m}
          limits: {memory: 2Gi}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        volumeMounts:
        - {name: app, mountPath: /app}
        - {name: objects, mountPath: /dev/shm}
        - {name: work, mountPath: /work}
      volumes:
      - {name: app, configMap: {name: ray}}
      - {name: objects, emptyDir: {medium: Memory}}
      - {name: work, emptyDir: {}}  # ends with its pod: for real work, use a claim
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ray-worker
spec:
  replicas: 4  # one for each core that you want
  selector:
    matchLabels: {app: ray-worker}
  template:
    metadata:
      labels: {app: ray-worker}
    spec:
      tolerations:
      - {key: node.5spot.finos.org/lent, operator: Exists, effect: NoSchedule}
      nodeSelector:
        node.5spot.finos.org/lent: "true"
      affinity:
        podAffinity:  # a new worker gets a core only while the program runs, on whichever Node
          requiredDuringSchedulingIgnoredDuringExecution:
          - {labelSelector: {matchLabels: {job-name: ray}}, topologyKey: kubernetes.io/os}
      automountServiceAccountToken: false
      # The image's user 1000 is also a workstation's first user, who could read the token. The group reads Python in /home/ray.
      securityContext: {runAsUser: 65534, runAsGroup: 100, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: main
        image: docker.io/rayproject/ray:2.61.0
        workingDir: /tmp
        args: [ray, start, --block, "--address=ray:6379", --node-ip-address=$(POD_IP), --num-cpus=1, --disable-usage-stats]
        env:
        - {name: HOME, value: /tmp}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: RAY_AUTH_MODE, value: token}
        - {name: RAY_AUTH_TOKEN, valueFrom: {secretKeyRef: {name: ray, key: token}}}
        resources:
          requests: {cpu: 1}
          limits: {memory: 1536Mi}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        volumeMounts: [{name: objects, mountPath: /dev/shm}]
      volumes:
      - {name: objects, emptyDir: {medium: Memory}}
