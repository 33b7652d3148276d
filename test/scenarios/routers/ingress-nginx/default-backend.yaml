scenario: an Ingress with only a default backend is rejected, and the error suggests a path rule
source: kubectl create ingress web --class=nginx --default-backend=web:80
base: [deployment, service]
with:
  route: nginx/web
ends: rejected route-unsupported
rules: [route-default-backend, route-no-stable-backend, router-end-of-life]
shows: [default backend, path]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, defaultBackend: { service: { name: web, port: { number: 80 } } } }
