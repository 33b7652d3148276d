scenario: a bad version in a single-pod `canary-deployment` next to nine stable pods is rolled back
source: https://github.com/argoproj/argo-rollouts/issues/583
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web-stable
  canary-deployment: web-next
  route: replicas
  weights: 10, 25
users: service/web
ends: rolled-back metric-failed
rules: [pair-capacity, preset-auto-selected]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-stable }
spec:
  replicas: 9
  selector: { matchLabels: { app: web, track: stable } }
  template:
    metadata: { labels: { app: web, track: stable } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-next }
spec:
  replicas: 1
  selector: { matchLabels: { app: web, track: canary } }
  template:
    metadata: { labels: { app: web, track: canary } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
