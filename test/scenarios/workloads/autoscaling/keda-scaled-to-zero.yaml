scenario: a worker that KEDA has scaled to zero is rejected, and the error names the ScaledObject
source: https://github.com/fluxcd/flagger/issues/1869
base: [deployment]
with:
  route: replicas
  weights: 25, 50
ends: rejected stable-not-healthy
rules: [stable-zero-replicas]
shows: [ScaledObject web]
---
kind: Deployment
spec:
  replicas: 0
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1" }]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: web, uid: 7d1f3a52-0000-4000-8000-000000000001 }
spec: { scaleTargetRef: { name: web }, minReplicaCount: 0, maxReplicaCount: 10, triggers: [{ type: cpu, metricType: Utilization, metadata: { value: "60" } }] }
