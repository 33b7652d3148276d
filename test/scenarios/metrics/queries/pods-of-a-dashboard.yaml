scenario: the variables of a Kubernetes dashboard are refused with the placeholders
source: https://github.com/kubernetes/ingress-nginx/issues/8408
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: sum(rate(http_requests_total{namespace="$namespace", pod=~"$pod", code=~"5.."}[$__rate_interval]))
      max: 1
users: httproute/web
ends: rejected invalid-config
shows: ["{{pods}}", "{{namespace}}"]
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
