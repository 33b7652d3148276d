scenario: an existing canary Ingress that routes testers by header is rejected, and the error names it
source: https://github.com/fluxcd/flagger/issues/1838
base: [deployment, service]
users: ingress/web
ends: rejected route-unsupported
rules: [nginx-canary-exists, router-end-of-life]
shows: [web-testers]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-next }
spec:
  replicas: 1
  selector: { matchLabels: { app: web-next } }
  template:
    metadata: { labels: { app: web-next } }
    spec:
      containers: [{ name: web-next, image: "ghcr.io/acme/web-next:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web-next }
spec: { selector: { app: web-next }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - { host: shop.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web-testers, annotations: { nginx.ingress.kubernetes.io/canary: "true", nginx.ingress.kubernetes.io/canary-by-header: X-Tester } }
spec:
  ingressClassName: nginx
  rules:
    - { host: shop.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web-next, port: { number: 80 } } } }] } }
