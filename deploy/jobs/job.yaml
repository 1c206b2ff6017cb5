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
    spec:
      restartPolicy: Never
      tolerations:  # may run on lent hosts
      - {key: node.5spot.finos.org/lent, operator: Exists, effect: NoSchedule}
      nodeSelector:  # runs only there
        node.5spot.finos.org/lent: "true"
      containers:
      - name: main
        image: busybox:1.37
        command:
        - sh
        - -ec
        - |
          state=/work/sums-$JOB_COMPLETION_INDEX
          step=0 sum=0
          if [ -f $state ]; then read step sum <$state; fi
          # Without sync, a power cut can leave an empty file.
          save() { echo $step $sum >$state.new; sync $state.new; mv $state.new $state; }
          trap 'save; exit 143' TERM  # never exit 0 here
          while [ $step -lt 100 ]; do
            sleep 1  # one step of your work
            step=$((step + 1)) sum=$((sum + step + JOB_COMPLETION_INDEX))
            if [ $((step % 20)) = 0 ]; then save; fi
          done
          echo $sum | tee $state.result
          sync $state.result
        resources:
          requests: {cpu: 1}  # the cores that the program keeps busy; with less, all pods crowd onto the first hosts
          limits: {memory: 256Mi}  # without a limit, a program that leaks is ended and started again for ever
        volumeMounts: [{name: work, mountPath: /work}]
      volumes:
      - {name: work, emptyDir: {}}  # ends with its pod: for real work, use a claim
