apiVersion: batch/v1
kind: Job
metadata:
  name: sums
spec:
  completionMode: Indexed
  completions: 8
  parallelism: 4
  backoffLimitPerIndex: 3  # per index, because one power cut ends several pods
  maxFailedIndexes: 0
  podFailurePolicy:
    rules:
    - action: Ignore  # a loan that ends, or a host whose owner needs the memory, uses no try
      onPodConditions: [{type: DisruptionTarget, status: "True"}, {type: TerminatedByKueue, status: "True"}]
  template:
    metadata:
      labels:  # if a host stays off, its indexes go on elsewhere; two pods of an index may then run at once
        5spot.finos.org/give-up-when-unreachable: "true"
    spec:
      restartPolicy: Never
      tolerations:  # may run on lent hosts
      - {key: node.5spot.finos.org/lent, operator: Exists, effect: NoSchedule}
      # A gap in the network costs no pod: wait 15 minutes for a host.
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 900}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 900}
      nodeSelector:  # runs only there
        node.5spot.finos.org/lent: "true"
      containers:
      - name: main
        image: docker.io/library/busybox:1.37
        command:
        - sh
        - -ec
        - |
          state=/work/sums-$JOB_COMPLETION_INDEX
          # Another pod of this index may write, too. So a file appears whole, and each step has its own.
          # Without sync, a power cut can leave an empty file.
          write() { echo $2 >/work/new-$POD; sync /work/new-$POD; mv /work/new-$POD $1; }
          save() { write $state.step-$step "$step $sum"; }
          set -- $(cat $state.step-* 2>/dev/null | sort -n | tail -n 1)
          step=${1:-0} sum=${2:-0}
          trap 'save; exit 143' TERM  # never exit 0 here
          while [ $step -lt 100 ]; do
            sleep 1  # one step of your work
            step=$((step + 1)) sum=$((sum + step + JOB_COMPLETION_INDEX))
            if [ $((step % 20)) = 0 ]; then save; fi
          done
          write $state.result $sum
          echo $sum
        env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}]
        resources:
          requests: {cpu: 1}  # the cores that the program keeps busy; with less, all pods crowd onto the first hosts
          limits: {memory: 256Mi}  # without a limit, a program that leaks is ended and started again for ever
        volumeMounts: [{name: work, mountPath: /work}]
      volumes:
      - {name: work, emptyDir: {}}  # ends with its pod: for real work, use a claim
