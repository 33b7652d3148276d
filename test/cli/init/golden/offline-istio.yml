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
  - { apiGroups: ["networking.istio.io"], resources: ["virtualservices"], verbs: [get, patch] }
  # These depend on facts that could not be checked. Delete those that do not apply.
  - { apiGroups: ["autoscaling"], resources: ["horizontalpodautoscalers"], verbs: [get, create, patch, delete] } # needed if a HorizontalPodAutoscaler scales the Deployment
  - { apiGroups: ["networking.k8s.io"], resources: ["networkpolicies"], verbs: [get, list, create, patch, delete] } # needed if any NetworkPolicy covers stable, to copy it for the canary
  - { apiGroups: ["security.istio.io"], resources: ["authorizationpolicies"], verbs: [get, list, create, patch, delete] } # needed if any AuthorizationPolicy covers stable, to copy it for the canary
  - { apiGroups: ["security.istio.io"], resources: ["peerauthentications"], verbs: [get, list, create, patch, delete] } # needed if any PeerAuthentication covers stable, to copy it for the canary
  # A release works without these.
  - { apiGroups: [""], resources: ["configmaps"], verbs: [watch] } # optional: receive commands without polling
  - { apiGroups: [""], resources: ["events"], verbs: [list, create] } # optional: show the release in `kubectl describe`; report why a pod is stuck
  - { apiGroups: ["metrics.k8s.io"], resources: ["pods"], verbs: [list] } # optional: report CPU and memory usage of both versions
  - { apiGroups: ["apps"], resources: ["deployments"], verbs: [watch] } # optional: notice a crashed canary up to 5s sooner
  - { apiGroups: [""], resources: ["persistentvolumeclaims"], verbs: [list] } # optional: check that both versions can mount stable's volumes
  - { apiGroups: [""], resources: ["resourcequotas"], verbs: [list] } # optional: check that the quota allows the canary
  - { apiGroups: ["policy"], resources: ["poddisruptionbudgets"], verbs: [get, list, create, patch, delete] } # optional: detect PodDisruptionBudgets that do not cover the canary; copy stable's PodDisruptionBudget for the canary
  - { apiGroups: ["networking.istio.io"], resources: ["destinationrules"], verbs: [get, list, create, patch, delete] } # optional: detect mesh policies that do not cover the canary; copy stable's DestinationRule for the canary
  - { apiGroups: ["security.istio.io"], resources: ["requestauthentications"], verbs: [get, list, create, patch, delete] } # optional: detect mesh policies that do not cover the canary; copy stable's RequestAuthentication for the canary
  - { apiGroups: ["networking.istio.io"], resources: ["sidecars"], verbs: [get, list, create, patch, delete] } # optional: detect mesh policies that do not cover the canary; copy stable's Sidecar for the canary
  - { apiGroups: ["networking.istio.io"], resources: ["envoyfilters"], verbs: [get, list, create, patch, delete] } # optional: detect mesh policies that do not cover the canary; copy stable's EnvoyFilter for the canary
  - { apiGroups: ["networking.k8s.io"], resources: ["ingresses"], verbs: [list] } # optional: detect Ingresses that send traffic to stable's pods; detect routes that bypass the traffic split
  - { apiGroups: ["networking.istio.io"], resources: ["virtualservices"], verbs: [list] } # optional: detect routes that bypass the traffic split
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: canary-rollout-checkout, namespace: "shop" }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: canary-rollout-checkout }
subjects:
  - { kind: ServiceAccount, name: "canary-rollout", namespace: "shop" }
