scenario: a Deployment that an Argo Rollout has scaled to zero is rejected, and the error names the Rollout
source: https://github.com/argoproj/argo-rollouts/issues/2748
base: [deployment, service, httproute]
with:
  engine: none
ends: rejected stable-not-healthy
rules: [service-shared, stable-zero-replicas]
shows: [Rollout web]
hides: [since it has no traffic]
---
kind: Deployment
spec:
  replicas: 0
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: { name: web }
spec:
  replicas: 2
  workloadRef: { apiVersion: apps/v1, kind: Deployment, name: web, scaleDown: onsuccess }
  strategy: { canary: { steps: [{ setWeight: 20 }, { pause: {} }] } }
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: web-6bd58f4c7
  labels: { app: web, rollouts-pod-template-hash: 6bd58f4c7 }
  ownerReferences: [{ apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web, uid: 0b0d4f0e-3c2f-4f55-9d0c-7f6f0a3a0f11, controller: true }]
spec:
  replicas: 2
  selector: { matchLabels: { app: web, rollouts-pod-template-hash: 6bd58f4c7 } }
  template:
    metadata: { labels: { app: web, rollouts-pod-template-hash: 6bd58f4c7 } }
    spec: { containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }] }
