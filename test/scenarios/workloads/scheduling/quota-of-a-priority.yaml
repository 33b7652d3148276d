scenario: a ResourceQuota scoped to another PriorityClass does not block the release
source: kubernetes.io, "Resource Quotas", resource quota per PriorityClass
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
rules: [quota-exceeded]
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: pods-high }
spec: { hard: { pods: "2" }, scopeSelector: { matchExpressions: [{ operator: In, scopeName: PriorityClass, values: [high] }] } }
status: { hard: { pods: "2" }, used: { pods: "0" } }
