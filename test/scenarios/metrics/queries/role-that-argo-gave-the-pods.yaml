scenario: a share for a label that only Argo Rollouts gave, guarded on both sides, would pass every version and is refused
source: https://github.com/zimmertr/Kubernetes-Manifests/pull/662
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  metrics: |
    - name: errors
      query: |
        (sum(rate(http_requests_total{namespace="shop", role="canary", status=~"5.."}[2m])) or vector(0))
        / (sum(rate(http_requests_total{namespace="shop", role="canary"}[2m])) or vector(1))
      max: 0.05
      failure-limit: 1
users: httproute/web
ends: rejected metric-not-found
shows: ["role", "{{pods}}"]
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
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
