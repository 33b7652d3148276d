scenario: an nginx Ingress with a certificate and two hosts, one of which is only sent on
source: https://github.com/argoproj/argo-rollouts/issues/1708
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
metadata: { name: web, annotations: { cert-manager.io/cluster-issuer: letsencrypt, nginx.ingress.kubernetes.io/from-to-www-redirect: "true", nginx.ingress.kubernetes.io/ssl-redirect: "true" } }
spec: { ingressClassName: nginx, tls: [{ hosts: [example.com, www.example.com], secretName: web-tls }], rules: [{ host: example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }, { host: www.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
