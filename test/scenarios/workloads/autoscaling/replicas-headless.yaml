scenario: "an autoscaled app with a second, headless Service is promoted with `route: replicas`, with a warning about scaling"
source: helm create with autoscaling.enabled, and a headless Service for peers
with:
  image: registry.example/peer:2
  deployment: peer
  route: replicas
  weights: 25, 50
users: service/peer
ends: promoted completed
rules: [autoscaler-frozen]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: peer }
spec:
  replicas: 3
  selector: { matchLabels: { app.kubernetes.io/name: peer, app.kubernetes.io/instance: live } }
  template:
    metadata: { labels: { app.kubernetes.io/name: peer, app.kubernetes.io/instance: live } }
    spec:
      containers: [{ name: peer, image: "registry.example/peer:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: peer }
spec:
  selector: { app.kubernetes.io/name: peer, app.kubernetes.io/instance: live }
  ports: [{ port: 80, targetPort: http, name: http }]
---
apiVersion: v1
kind: Service
metadata: { name: peer-headless }
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: peer, app.kubernetes.io/instance: live }
  ports: [{ port: 80, targetPort: http, name: http }]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: peer }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: peer }
  minReplicas: 2
  maxReplicas: 10
  metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 80 } } }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: peer }
spec: { minAvailable: 2, selector: { matchLabels: { app.kubernetes.io/name: peer } } }
