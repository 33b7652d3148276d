scenario: a release through an IngressRoute with a negative priority and a basic auth middleware chain is promoted
source: https://github.com/traefik/traefik/issues/5280
with:
  image: registry.example/meow:2
  deployment: meow
  route: IngressRoute/meow-svc-https-wc-mtls
ends: promoted completed
rules: [traefik-empty-services]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: meow}
spec:
  replicas: 2
  selector:
    matchLabels: {app: meow}
  template:
    metadata:
      labels: {app: meow}
    spec:
      containers:
      - name: meow
        image: registry.example/meow:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: meow-svc}
spec:
  selector: {app: meow}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: meow-svc-https-wc-mtls}
spec:
  entryPoints: [https]
  routes:
  - match: Host(`meow.EXAMPLE.com`)
    kind: Rule
    priority: -1
    services:
    - {name: meow-svc, port: 80}
    middlewares:
    - {name: global}
  tls: {}
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: {name: global}
spec:
  chain:
    middlewares:
    - {name: auth}
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: {name: auth}
spec:
  basicAuth: {secret: users}
