apiVersion: batch/v1
kind: CronJob
metadata:
  name: report
spec:
  schedule: "0 22 * * *"
  timeZone: Europe/London
  concurrencyPolicy: Forbid  # a run that waits for a host gets no second one beside it
  jobTemplate:
    spec:
      backoffLimit: 3
      podFailurePolicy:
        rules:
        - action: Ignore
          onPodConditions: [{type: DisruptionTarget, status: "True"}, {type: TerminatedByKueue, status: "True"}]
      template:
        metadata:
          labels:
            5spot.finos.org/give-up-when-unreachable: "true"
        spec:
          restartPolicy: Never
          tolerations:
          - {key: node.5spot.finos.org/lent, operator: Exists, effect: NoSchedule}
          - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 900}
          - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 900}
          nodeSelector:
            node.5spot.finos.org/lent: "true"
          containers:
          - name: main
            image: docker.io/library/busybox:1.37
            command: [sh, -c, echo your report]
            resources:
              requests: {cpu: 1}
              limits: {memory: 256Mi}
