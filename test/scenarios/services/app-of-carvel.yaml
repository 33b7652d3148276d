scenario: a Deployment and Service with kapp's label in their selectors are promoted
source: https://github.com/carvel-dev/kapp/issues/753
base: [deployment]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
kind: Deployment
metadata: { labels: { kapp.k14s.io/app: "1700000000000000000", kapp.k14s.io/association: v1.4f2a } }
spec:
  selector: { matchLabels: { kapp.k14s.io/app: "1700000000000000000" } }
  template:
    metadata: { labels: { kapp.k14s.io/app: "1700000000000000000" } }
---
apiVersion: v1
kind: Service
metadata: { name: web, labels: { kapp.k14s.io/app: "1700000000000000000" } }
spec: { selector: { app: web, kapp.k14s.io/app: "1700000000000000000" }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
