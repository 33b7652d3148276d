scenario: "a ResourceQuota with no room for a second version is rejected, and the error suggests `promote-at: last-step`"
source: https://github.com/kubernetes/kubernetes/issues/89209
base: [deployment, service, httproute]
ends: rejected policy-mismatch
rules: [quota-exceeded]
shows: [ResourceQuota, "promote-at: last-step"]
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: team }
spec: { hard: { pods: "3" } }
status: { hard: { pods: "3" }, used: { pods: "2" } }
