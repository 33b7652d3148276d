# The ServiceAccount of the hook and the sweep. Apply it before the first hook runs, and keep it out of the chart.
# docs/reference/rbac.md explains each rule.
apiVersion: v1
kind: ServiceAccount
metadata: { name: canary-rollout, namespace: shop }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: canary-rollout, namespace: shop }
rules:
  # Rollout state and lock
  - { apiGroups: [""], resources: [configmaps], verbs: [get, watch, create, patch, delete] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, patch, delete] }
  # Create the canary, watch its pods and update stable. `create` on pods is for a dry run.
  - { apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, create, patch, delete] }
  - { apiGroups: [apps], resources: [replicasets], verbs: [list] }
  - { apiGroups: [""], resources: [services], verbs: [get, list, create, patch, delete] }
  - { apiGroups: [""], resources: [pods], verbs: [list, create] }
  - { apiGroups: [""], resources: [pods/log], verbs: [get] }
  - { apiGroups: [""], resources: [events], verbs: [list, create] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list] }
  # Hold stable's size during the rollout
  - { apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [get, list, create, patch, delete] }
  - { apiGroups: [keda.sh], resources: [scaledobjects], verbs: [get, list, patch] }
  # Pre-flight checks
  - { apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list] }
  # Shift traffic
  - { apiGroups: [gateway.networking.k8s.io], resources: [httproutes], verbs: [get, list, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: canary-rollout, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: canary-rollout }
subjects: [{ kind: ServiceAccount, name: canary-rollout, namespace: shop }]
---
# Query Prometheus through the API server. `resourceNames` must match NAME:PORT in the `prometheus` input.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: canary-rollout, namespace: monitoring }
rules:
  - { apiGroups: [""], resources: [services/proxy], resourceNames: ["prometheus:9090"], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: canary-rollout, namespace: monitoring }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: canary-rollout }
subjects: [{ kind: ServiceAccount, name: canary-rollout, namespace: shop }]
