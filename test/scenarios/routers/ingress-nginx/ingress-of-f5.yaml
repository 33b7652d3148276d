scenario: an Ingress with the annotations of F5 is refused with the VirtualServer that splits there
source: https://github.com/nginx/kubernetes-ingress/issues/10641
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: nginx/web
ends: rejected route-unsupported
shows: ['VirtualServer']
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { nginx.org/proxy-connect-timeout: 30s, nginx.org/client-max-body-size: 10m } }
spec:
  ingressClassName: nginx
  rules: [{ host: shop.example, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }]
