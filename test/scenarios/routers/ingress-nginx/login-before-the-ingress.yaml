scenario: an Ingress that asks an oauth2-proxy for each request, whose own path is another Ingress
source: https://github.com/kubernetes-retired/contrib/issues/1492
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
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
metadata: { name: web, annotations: { nginx.ingress.kubernetes.io/auth-url: "https://$host/oauth2/auth", nginx.ingress.kubernetes.io/auth-signin: "https://$host/oauth2/start?rd=$escaped_request_uri" } }
spec:
  ingressClassName: nginx
  rules: [{ host: shop.example, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: oauth2-proxy }
spec:
  replicas: 1
  selector: { matchLabels: { app: oauth2-proxy } }
  template:
    metadata: { labels: { app: oauth2-proxy } }
    spec: { containers: [{ name: proxy, image: "quay.io/oauth2-proxy/oauth2-proxy:v7.6.0", ports: [{ containerPort: 4180 }] }] }
---
apiVersion: v1
kind: Service
metadata: { name: oauth2-proxy }
spec: { selector: { app: oauth2-proxy }, ports: [{ port: 4180 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: oauth2-proxy }
spec:
  ingressClassName: nginx
  rules: [{ host: shop.example, http: { paths: [{ path: /oauth2, pathType: Prefix, backend: { service: { name: oauth2-proxy, port: { number: 4180 } } } }] } }]
