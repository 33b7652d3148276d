scenario: 'a second Ingress for the same path with `canary: "false"` does not block the release'
source: https://github.com/kubernetes/ingress-nginx/issues/6825
base: [deployment, service, ingress]
ends: promoted completed
rules: [router-end-of-life]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: next }
spec:
  replicas: 2
  selector: { matchLabels: { app: next } }
  template:
    metadata: { labels: { app: next } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:0
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: next }
spec:
  selector: { app: next }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: next
  annotations:
    nginx.ingress.kubernetes.io/canary: 'false'
    nginx.ingress.kubernetes.io/canary-weight: '10'
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: next, port: { number: 80 } } } }
