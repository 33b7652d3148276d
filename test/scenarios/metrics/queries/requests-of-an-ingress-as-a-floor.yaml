scenario: "a floor for the requests of the whole Ingress is warned of: it cannot tell the versions apart"
source: https://github.com/prometheus/prometheus/issues/7826
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: nginx/web
  interval: 20s
  metrics: |
    - name: requests
      query: |
        sum(rate(nginx_ingress_controller_requests{exported_namespace="{{namespace}}", ingress=~"web.*"}[2m]))
      min: 1
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: nginx_ingress_controller_requests }
  - { target_label: exported_namespace, replacement: shop }
  - { target_label: ingress, replacement: web }
users: ingress/web
ends: promoted completed
shows:
  - reads the same for canary and stable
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }]
