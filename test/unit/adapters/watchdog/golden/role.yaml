apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: "checkout-canary-watchdog", namespace: "shop" }
rules:
  - { apiGroups: ["coordination.k8s.io"], resources: ["leases"], resourceNames: ["canary-rollout-checkout"], verbs: [get] }
  - { apiGroups: [""], resources: ["configmaps"], resourceNames: ["canary-rollout-checkout"], verbs: [get] }
  - { apiGroups: ["gateway.networking.k8s.io"], resources: ["httproutes"], resourceNames: ["checkout"], verbs: [get, patch] }
  - { apiGroups: ["gateway.networking.k8s.io"], resources: ["grpcroutes"], resourceNames: ["checkout-grpc"], verbs: [get, patch] }
  - { apiGroups: [""], resources: ["services"], resourceNames: ["checkout-canary"], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: "checkout-canary-watchdog", namespace: "shop" }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: "checkout-canary-watchdog" }
subjects:
  - { kind: ServiceAccount, name: "watchdog", namespace: "shop" }
