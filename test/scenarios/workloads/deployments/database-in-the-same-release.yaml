scenario: an app is promoted when its chart's database StatefulSet has the same instance label
source: helm create, with Bitnami's PostgreSQL as a dependency
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/instance: shop, app.kubernetes.io/name: web } }
  template:
    metadata: { labels: { app.kubernetes.io/instance: shop, app.kubernetes.io/name: web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app.kubernetes.io/instance: shop, app.kubernetes.io/name: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: shop-postgresql }
spec: { replicas: 1, serviceName: shop-postgresql-hl, selector: { matchLabels: { app.kubernetes.io/instance: shop, app.kubernetes.io/name: postgresql } }, template: { metadata: { labels: { app.kubernetes.io/instance: shop, app.kubernetes.io/name: postgresql } }, spec: { containers: [{ name: postgresql, image: "postgres:17", ports: [{ name: tcp-postgresql, containerPort: 5432 }] }] } } }
---
apiVersion: v1
kind: Service
metadata: { name: shop-postgresql }
spec: { selector: { app.kubernetes.io/instance: shop, app.kubernetes.io/name: postgresql }, ports: [{ name: http, port: 5432, targetPort: tcp-postgresql }] }
---
apiVersion: v1
kind: Service
metadata: { name: shop-postgresql-hl }
spec: { clusterIP: None, selector: { app.kubernetes.io/instance: shop, app.kubernetes.io/name: postgresql }, ports: [{ name: http, port: 5432, targetPort: tcp-postgresql }] }
