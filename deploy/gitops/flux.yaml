# A patch for the Flux Kustomization that applies your fleet (docs/installing.md).
# Flux compares status.observedGeneration itself. Then the first true one of inProgress, failed and current decides.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: fleet
spec:
  healthCheckExprs:
  - apiVersion: 5spot.finos.org/v1beta1
    kind: ScheduledMachine
    # Flux gives up at the first failure, and a schedule of the same commit may not have answered yet.
    inProgress: >-
      has(metadata.deletionTimestamp) || !has(status.conditions) ||
      (!(has(status.spotSchedule) && has(status.spotSchedule.active)) &&
      status.conditions.exists(c, c.type == 'AsWanted' && c.reason in ['ProviderNotFound', 'StatusActiveMissing']))
    failed: status.conditions.exists(c, c.type == 'AsWanted' && c.status == 'False')
    current: status.conditions.exists(c, c.type == 'AsWanted' && c.status == 'True')
  - apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: TimeBasedSpotSchedule
    failed: status.conditions.exists(c, c.type == 'Ready' && c.status == 'False')
    current: status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  - apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: CapitalMarketsSchedule
    failed: status.conditions.exists(c, c.type == 'Ready' && c.status == 'False')
    current: status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  - apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: ManualSpotSchedule
    # Expired: it abstains on purpose.
    failed: status.conditions.exists(c, c.type == 'Ready' && c.status == 'False' && c.reason != 'Expired')
    current: status.conditions.exists(c, c.type == 'Ready' && (c.status == 'True' || c.reason == 'Expired'))
  - apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: CompositeSpotSchedule
    # A member of the same commit may not have answered yet.
    inProgress: status.conditions.exists(c, c.type == 'Ready' && c.reason == 'MemberUnresolved') && !has(status.active)
    failed: status.conditions.exists(c, c.type == 'Ready' && c.status == 'False' && c.reason != 'Expired')
    current: status.conditions.exists(c, c.type == 'Ready' && (c.status == 'True' || c.reason == 'Expired'))
  - apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: PrometheusSpotSchedule
    failed: status.conditions.exists(c, c.type == 'Ready' && c.status == 'False')
    current: status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
