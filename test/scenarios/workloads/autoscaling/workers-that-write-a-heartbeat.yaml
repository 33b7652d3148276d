scenario: "a queue worker scaled by KEDA is promoted with `route: replicas`, with a warning that scaling is frozen"
source: https://github.com/fluxcd/flagger/issues/1368
with:
  image: ghcr.io/acme/web:2
  deployment: worker
  route: replicas
ends: promoted completed
rules: [autoscaler-frozen]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  replicas: 2
  selector: { matchLabels: { app: worker } }
  template:
    metadata: { labels: { app: worker } }
    spec:
      containers: [{ name: worker, image: "ghcr.io/acme/web:1" }]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: worker }
spec: { scaleTargetRef: { name: worker }, minReplicaCount: 2, maxReplicaCount: 20, triggers: [{ type: rabbitmq, metadata: { queueName: jobs, mode: QueueLength, value: "20" } }] }
