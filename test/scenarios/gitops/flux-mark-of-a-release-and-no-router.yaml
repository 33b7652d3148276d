scenario: a Deployment that the Helm operator of Flux 1 made goes by pods, with a warning of Flux
source: https://github.com/fluxcd/flagger/issues/290
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  route: replicas
users: service/web
ends: promoted completed
shows:
  - Flux
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, annotations: { flux.weave.works/antecedent: shop:helmrelease/web } }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [ { name: http, containerPort: 8080 } ]
          resources: { requests: { cpu: 100m } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 2
  maxReplicas: 4
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
