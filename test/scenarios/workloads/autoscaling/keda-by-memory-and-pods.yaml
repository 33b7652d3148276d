scenario: an app that KEDA scales by its memory goes by the number of pods
source: https://github.com/kedacore/keda/issues/6058
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: 20, 50
ends: promoted completed
shows: ['ScaledObject']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 4
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
          resources: { requests: { cpu: 500m, memory: 1.5Gi }, limits: { memory: 2Gi } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: web }
spec:
  scaleTargetRef: { name: web }
  minReplicaCount: 4
  maxReplicaCount: 13
  advanced: { restoreToOriginalReplicaCount: true }
  triggers: [{ type: memory, metricType: Utilization, metadata: { value: "70" } }]
