scenario: a bad version is rolled back when its Service shares an HTTPRoute rule equally with a second site
source: https://github.com/envoyproxy/gateway/issues/8031
base: [deployment, service, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  weights: 5, 50
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, route-weights-scaled]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: site-b }
spec:
  replicas: 2
  selector: { matchLabels: { app: site-b } }
  template:
    metadata: { labels: { app: site-b } }
    spec:
      containers:
        - name: site-b
          image: ghcr.io/acme/site-b:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: site-b }
spec: { selector: { app: site-b }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80, weight: 50 }, { name: site-b, port: 80, weight: 50 }]
