scenario: a release through an IngressRoute with another namespace's maintenance page at weight 0 is promoted
source: https://github.com/traefik/traefik/issues/6127
base: [deployment-own-registry, service-numeric-target]
with:
  route: ingressroute/web
  weights: 5, 50
ends: promoted completed
rules: [traefik-empty-services]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Namespace
metadata: {name: maintenance}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: sorry, namespace: maintenance}
spec:
  replicas: 2
  selector:
    matchLabels: {app: sorry}
  template:
    metadata:
      labels: {app: sorry}
    spec:
      containers:
      - name: sorry
        image: registry.example/sorry:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: sorry, namespace: maintenance}
spec:
  selector: {app: sorry}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: web}
spec:
  entryPoints: [https]
  tls: {secretName: shop-tls}
  routes:
  - kind: Rule
    match: Host(`shop.example`)
    services:
    - {name: web, port: 80, passHostHeader: true, weight: 10}
    - {name: sorry, namespace: maintenance, port: 80, passHostHeader: true, weight: 0}
