scenario: a bad version of a clustered login server is rolled back, and the report names its office-only console Ingress
source: https://github.com/codecentric/helm-charts/pull/406
base: [deployment, service, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: ingress/web
ends: rolled-back metric-failed
rules: [bypass-service, preset-auto-selected, router-end-of-life]
shows: ["web-console"]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }, { name: jgroups, containerPort: 7800 }]
---
apiVersion: v1
kind: Service
metadata: { name: web-headless }
spec:
  selector: { app: web }
  ports: [{ name: jgroups, port: 7800 }]
  clusterIP: None
  publishNotReadyAddresses: true
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: web.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-console
  annotations:
    nginx.ingress.kubernetes.io/whitelist-source-range: 192.0.2.0/24
spec:
  ingressClassName: nginx
  rules:
    - host: web.example
      http:
        paths:
          - { path: /admin, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
