# A patch for the ConfigMap of Argo CD (docs/installing.md). Do not apply it: that would remove your other settings.
# Argo CD runs Lua 5.1 without the string library. A key cannot contain a wildcard.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.5spot.finos.org_ScheduledMachine: &health |
    local status = obj.status or {}
    local deciding = obj.kind == "ScheduledMachine" and "AsWanted" or "Ready"
    if status.observedGeneration == obj.metadata.generation then
      for _, condition in ipairs(status.conditions or {}) do
        if condition.type == deciding then
          local health = "Progressing"
          -- Expired: a manual or composite schedule abstains on purpose.
          if condition.status == "True" or condition.reason == "Expired" then
            health = "Healthy"
          elseif condition.status == "False" then
            health = "Degraded"
          elseif condition.reason == "Paused" then
            health = "Suspended"
          end
          return {status = health, message = condition.message}
        end
      end
    end
    return {status = "Progressing", message = "5-Spot has not handled this spec yet"}
  resource.customizations.health.spotschedules.5spot.finos.org_TimeBasedSpotSchedule: *health
  resource.customizations.health.spotschedules.5spot.finos.org_CapitalMarketsSchedule: *health
  resource.customizations.health.spotschedules.5spot.finos.org_ManualSpotSchedule: *health
  resource.customizations.health.spotschedules.5spot.finos.org_CompositeSpotSchedule: *health
  resource.customizations.health.spotschedules.5spot.finos.org_PrometheusSpotSchedule: *health
