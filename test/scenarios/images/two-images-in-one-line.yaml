scenario: PHP-FPM and nginx images given on one line are promoted together
source: https://github.com/kubernetes/ingress-nginx/issues/2982
with:
  image: app=ghcr.io/acme/app:2, nginx=ghcr.io/acme/nginx:2
  deployment: app
users: httproute/app
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: app }
spec:
  replicas: 2
  selector: { matchLabels: { app: app } }
  template:
    metadata: { labels: { app: app } }
    spec:
      containers:
        - { name: app, image: "ghcr.io/acme/app:1", ports: [{ containerPort: 9000 }] }
        - { name: nginx, image: "ghcr.io/acme/nginx:1", ports: [{ name: http, containerPort: 8080 }], volumeMounts: [{ name: code, mountPath: /var/www/html }] }
      volumes: [{ name: code, emptyDir: {} }]
---
apiVersion: v1
kind: Service
metadata: { name: app }
spec: { selector: { app: app }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: app }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: app, port: 80 }] }] }
