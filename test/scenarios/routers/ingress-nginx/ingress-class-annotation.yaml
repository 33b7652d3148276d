scenario: an nginx Ingress with TLS, cert-manager and a rewrite, its class in the annotation
source: cert-manager.io, Securing NGINX-ingress
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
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
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: { kubernetes.io/ingress.class: nginx, cert-manager.io/cluster-issuer: letsencrypt, nginx.ingress.kubernetes.io/rewrite-target: /$2 }
spec:
  tls: [{ hosts: [web.example], secretName: web-tls }]
  rules: [{ host: web.example, http: { paths: [{ path: "/web(/|$)(.*)", pathType: ImplementationSpecific, backend: { service: { name: web, port: { name: http } } } }] } }]
