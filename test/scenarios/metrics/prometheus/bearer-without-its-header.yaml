scenario: a token with the word Bearer and no name of a header reaches the store
source: https://github.com/grafana/grafana/issues/23042
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  prometheus: '{{store}}'
  prometheus-headers: Bearer glsa_0123456789abcdef
login: Bearer glsa_0123456789abcdef
users: httproute/web
ends: promoted completed
hides: ["glsa_0123456789abcdef"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
