# RBAC for canary releases of shop/checkout.
apiVersion: v1
kind: ServiceAccount
metadata: { name: "canary-rollout", namespace: "shop" }
---
# This token does not expire. Delete this Secret to revoke it.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: canary-rollout
  namespace: "shop"
  annotations: { kubernetes.io/service-account.name: canary-rollout }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: canary-rollout-checkout, namespace: "shop" }
rules:
  - { apiGroups: [""], resources: ["configmaps"], verbs: [get, create, patch, delete] }
  - { apiGroups: ["coordination.k8s.io"], resources: ["leases"], verbs: [get, create, patch, delete] }
  - { apiGroups: [""], resources: ["pods/log"], verbs: [get] }
  - { apiGroups: ["apps"], resources: ["deployments"], verbs: [get, list, create, patch, delete] }
  - { apiGroups: [""], resources: ["services"], verbs: [get, list, create, patch, delete] }
  - { apiGroups: ["apps"], resources: ["replicasets"], verbs: [list] }
  - { apiGroups: [""], resources: ["pods"], verbs: [list, create] }
  - { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: [list] }
  - { apiGroups: ["autoscaling"], resources: ["horizontalpodautoscalers"], verbs: [list] }
  - { apiGroups: ["keda.sh"], resources: ["scaledobjects"], verbs: [list] }
  - { apiGroups: ["gateway.networking.k8s.io"], resources: ["httproutes"], verbs: [get, patch] }
  - { apiGroups: ["batch"], resources: ["jobs"], verbs: [get, create, delete] }
  # A release works without these.
  - { apiGroups: [""], resources: ["configmaps"], verbs: [watch] } # optional: receive commands without polling
  - { apiGroups: [""], resources: ["events"], verbs: [list, create] } # optional: show the release in `kubectl describe`; report why a pod is stuck
  - { apiGroups: ["apps"], resources: ["deployments"], verbs: [watch] } # optional: notice a crashed canary up to 5s sooner
  - { apiGroups: ["autoscaling"], resources: ["horizontalpodautoscalers"], verbs: [get, create, patch, delete] } # optional: release a Deployment that has an autoscaler
  - { apiGroups: ["keda.sh"], resources: ["scaledobjects"], verbs: [get, patch] } # optional: release a Deployment that KEDA scales
  - { apiGroups: [""], resources: ["persistentvolumeclaims"], verbs: [list] } # optional: check that both versions can mount stable's volumes
  - { apiGroups: [""], resources: ["resourcequotas"], verbs: [list] } # optional: check that the quota allows the canary
  - { apiGroups: ["autoscaling.k8s.io"], resources: ["verticalpodautoscalers"], verbs: [list] } # optional: detect a VerticalPodAutoscaler that restarts stable's pods
  - { apiGroups: ["networking.k8s.io"], resources: ["networkpolicies"], verbs: [list] } # optional: detect NetworkPolicies that do not cover the canary
  - { apiGroups: ["policy"], resources: ["poddisruptionbudgets"], verbs: [list] } # optional: detect PodDisruptionBudgets that do not cover the canary
  - { apiGroups: ["monitoring.coreos.com"], resources: ["servicemonitors"], verbs: [list] } # optional: detect monitors that do not scrape the canary
  - { apiGroups: ["monitoring.coreos.com"], resources: ["podmonitors"], verbs: [list] } # optional: detect monitors that do not scrape the canary
  - { apiGroups: ["gateway.networking.k8s.io"], resources: ["backendtlspolicies"], verbs: [list] } # optional: detect gateway policies that do not cover the canary
  - { apiGroups: ["networking.istio.io"], resources: ["destinationrules"], verbs: [list] } # optional: detect mesh policies that do not cover the canary
  - { apiGroups: ["security.istio.io"], resources: ["authorizationpolicies"], verbs: [list] } # optional: detect mesh policies that do not cover the canary
  - { apiGroups: ["security.istio.io"], resources: ["peerauthentications"], verbs: [list] } # optional: detect mesh policies that do not cover the canary
  - { apiGroups: ["networking.istio.io"], resources: ["sidecars"], verbs: [list] } # optional: detect mesh policies that do not cover the canary
  - { apiGroups: ["networking.k8s.io"], resources: ["ingresses"], verbs: [list] } # optional: detect Ingresses that send traffic to stable's pods; detect routes that bypass the traffic split
  - { apiGroups: ["gateway.networking.k8s.io"], resources: ["httproutes"], verbs: [list] } # optional: detect routes that bypass the traffic split
  - { apiGroups: ["gateway.networking.k8s.io"], resources: ["grpcroutes"], verbs: [list] } # optional: detect routes that bypass the traffic split
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: canary-rollout-checkout, namespace: "shop" }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: canary-rollout-checkout }
subjects:
  - { kind: ServiceAccount, name: "canary-rollout", namespace: "shop" }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: canary-rollout-shop-checkout, namespace: "monitoring" }
rules:
  - { apiGroups: [""], resources: ["services/proxy"], resourceNames: ["prometheus:9090"], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: canary-rollout-shop-checkout, namespace: "monitoring" }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: canary-rollout-shop-checkout }
subjects:
  - { kind: ServiceAccount, name: "canary-rollout", namespace: "shop" }
---
# The watchdog has its own ServiceAccount.
apiVersion: v1
kind: ServiceAccount
metadata: { name: "canary-watchdog", namespace: "shop" }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: "checkout-canary-watchdog", namespace: "shop" }
rules:
  - { apiGroups: ["coordination.k8s.io"], resources: ["leases"], resourceNames: ["canary-rollout-checkout"], verbs: [get] }
  - { apiGroups: [""], resources: ["configmaps"], resourceNames: ["canary-rollout-checkout"], verbs: [get] }
  - { apiGroups: ["gateway.networking.k8s.io"], resources: ["httproutes"], resourceNames: ["checkout"], verbs: [get, patch] }
  - { apiGroups: [""], resources: ["services"], resourceNames: ["checkout-canary"], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: "checkout-canary-watchdog", namespace: "shop" }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: "checkout-canary-watchdog" }
subjects:
  - { kind: ServiceAccount, name: "canary-watchdog", namespace: "shop" }
