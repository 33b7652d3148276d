scenario: a Deployment that Reloader restarts when its ConfigMap changes is promoted
source: https://github.com/argoproj/argo-helm/pull/1608
base: [deployment]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
kind: Deployment
metadata:
  annotations:
    reloader.stakater.com/search: 'true'
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
          envFrom: [{ configMapRef: { name: params } }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: params, annotations: { reloader.stakater.com/match: "true" } }
data: { MODE: fast }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
