# Spark with its executors on lent hosts: see docs/engines.md#spark.
apiVersion: v1
kind: ConfigMap
metadata:
  name: spark
data:
  main.py: |
    import os
    import time
    from multiprocessing.pool import ThreadPool
    from operator import add
    from pathlib import Path

    from pyspark import SparkContext

    RESULTS = [Path(f"/work/spark-{index}.result") for index in range(8)]

    def work(index, subtotal):
        time.sleep(5)  # your work
        return subtotal + 100 * index

    def write(path, result):
        with open(f"{path}.new", "w") as file:
            print(result, file=file, flush=True)
            os.fsync(file)
        os.replace(file.name, path)
        print(path.name, result, flush=True)

    with SparkContext(appName="sums") as spark:
        cores = int(spark.getConf().get("spark.executor.instances"))
        # Name the number of partitions: by day, Spark has no executor, and would make two.
        rows = spark.parallelize([(index, step) for index in range(len(RESULTS)) for step in range(1, 101)], cores)
        # The shuffle, with a partition for each index. All up to here runs again each evening.
        subtotals = rows.reduceByKey(add, len(RESULTS), partitionFunc=lambda index: index)

        def compute(index):  # as a job of its own, so that its result waits for no other
            (result,) = spark.runJob(subtotals, lambda part: [work(*row) for row in part], [index])
            return RESULTS[index], result

        missing = [index for index, path in enumerate(RESULTS) if not path.exists()]
        with ThreadPool(cores) as pool:
            for path, result in pool.imap_unordered(compute, missing):
                write(path, result)
    print("total", sum(int(path.read_text()) for path in RESULTS))
  spark.properties: |
    # One for each core that you want.
    spark.executor.instances=4
    spark.executor.memory=768m
    # Python gets its memory from this.
    spark.executor.memoryOverhead=768m
    # Begin with the first executor.
    spark.scheduler.minRegisteredResourcesRatio=0
    # After a shuffle, each host that leaves can use an attempt.
    spark.stage.maxConsecutiveAttempts=10000
    # A host's power cut uses a try of its tasks.
    spark.task.maxFailures=10
    # Without this, the crashes of all nights add up to spark.executor.maxNumFailures.
    spark.executor.failuresValidityInterval=1h
    # Spark makes a new secret for each run.
    spark.authenticate=true
    spark.network.crypto.enabled=true
    spark.ui.enabled=false
    spark.log.level=WARN
    spark.kubernetes.container.image=docker.io/apache/spark:4.3.0-python3
    spark.kubernetes.executor.podTemplateFile=/app/executor.yaml
    # With these, the driver needs rights only for pods.
    spark.kubernetes.executor.disableConfigMap=true
    spark.kubernetes.driver.ownPersistentVolumeClaim=false
    spark.kubernetes.driver.service.deleteOnTermination=false
  executor.yaml: |
    apiVersion: v1
    kind: Pod
    metadata:
      labels: {app: spark-worker}
    spec:
      tolerations:
      - {key: node.5spot.finos.org/lent, operator: Exists, effect: NoSchedule}
      nodeSelector:
        node.5spot.finos.org/lent: "true"
      automountServiceAccountToken: false
      securityContext: {runAsUser: 185, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: main
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: spark
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role  # the driver creates the executors
metadata:
  name: spark
rules:
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch, create, patch, delete, deletecollection]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: spark
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: spark}
subjects: [{kind: ServiceAccount, name: spark}]
---
apiVersion: batch/v1
kind: Job  # the program, which is the driver
metadata:
  name: spark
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
      serviceAccountName: spark
      securityContext: {runAsUser: 185, fsGroup: 185, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: main
        image: docker.io/apache/spark:4.3.0-python3
        args:
        - /opt/spark/bin/spark-submit
        - --master=k8s://https://$(KUBERNETES_SERVICE_HOST):$(KUBERNETES_SERVICE_PORT)
        - --properties-file=/app/spark.properties
        - --conf=spark.driver.host=$(POD_IP)
        - --conf=spark.kubernetes.driver.pod.name=$(POD_NAME)
        - --conf=spark.kubernetes.namespace=$(POD_NAMESPACE)
        - /app/main.py
        env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        resources:
          requests: {cpu: 500m}
          limits: {memory: 2Gi}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        volumeMounts:
        - {name: app, mountPath: /app}
        - {name: work, mountPath: /work}
      volumes:
      - {name: app, configMap: {name: spark}}
      - {name: work, emptyDir: {}}  # ends with its pod: for real work, use a claim
