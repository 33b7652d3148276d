scenario: "an app reached only through a separate oauth2-proxy is rejected, and the error suggests `route: replicas`"
source: https://github.com/oauth2-proxy/oauth2-proxy/issues/1202
base: [deployment, service]
users: service/web
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: oauth2-proxy }
spec:
  replicas: 2
  selector: { matchLabels: { app: oauth2-proxy } }
  template:
    metadata: { labels: { app: oauth2-proxy } }
    spec:
      containers: [{ name: oauth2-proxy, image: "quay.io/oauth2-proxy/oauth2-proxy:v7.12.0", ports: [{ name: http, containerPort: 4180 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: oauth2-proxy }
spec: { selector: { app: oauth2-proxy }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: oauth2-proxy }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: oauth2-proxy, port: { number: 80 } } } }] } }] }
