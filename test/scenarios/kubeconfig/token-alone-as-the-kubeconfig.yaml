scenario: a token in place of a kubeconfig is told what a kubeconfig is, and is not shown
source: https://github.com/deliverybot/helm/issues/5
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: eyJhbGciOiJub25lIn0.eyJzdWIiOiJtYWRlLXVwIn0.bWFkZS11cA
env: { API_SERVER: "{{server}}" }
ends: rejected cluster-unreachable
shows: ["a token alone"]
hides: ["eyJzdWIiOiJtYWRlLXVwIn0"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: "ghcr.io/acme/web:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
