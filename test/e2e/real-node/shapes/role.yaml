# The RBAC permissions that a whole release needs beyond docs/account.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: application }
rules:
  - { apiGroups: [""], resources: [configmaps, secrets, services], verbs: [get, list, watch, create, update, patch, delete] }
  - { apiGroups: [apps], resources: [deployments, replicasets, statefulsets, daemonsets], verbs: [get, list, watch] }
  - { apiGroups: [""], resources: [pods], verbs: [get, list, watch] }
  - { apiGroups: [batch], resources: [jobs, cronjobs], verbs: [get, list, watch, create, patch, delete] }
  - { apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [get, create, patch, delete] }
  - { apiGroups: [gateway.networking.k8s.io], resources: [httproutes], verbs: [watch, create] }
  - { apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: application }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: application }
subjects: [{ kind: ServiceAccount, name: canary-rollout }]
