scenario: "an app that KEDA scales on memory is promoted with `route: replicas`"
source: https://github.com/kedacore/keda/issues/6058
base: [deployment, service]
with:
  route: replicas
  weights: 20, 50
ends: promoted completed
rules: [autoscaler-frozen]
shows: ['ScaledObject']
---
kind: Deployment
spec:
  replicas: 4
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
          resources: { requests: { cpu: 500m, memory: 1.5Gi }, limits: { memory: 2Gi } }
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
