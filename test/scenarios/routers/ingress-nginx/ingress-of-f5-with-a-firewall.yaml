scenario: an Ingress with the annotations of F5's firewall alone is not taken for one of ingress-nginx
source: nginx/kubernetes-ingress, examples/ingress-resources/app-protect-waf/cafe-ingress.yaml
with:
  image: registry.example/web:2
  deployment: web
ends: rejected route-not-found
shows: ["annotations of F5's controller"]
hides: [ingress-nginx is retired]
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: { appprotect.f5.com/app-protect-enable: "True" }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] }
