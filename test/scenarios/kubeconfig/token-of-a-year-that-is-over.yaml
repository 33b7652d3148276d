scenario: a token of a service account that was made for a year, which is over, is told that it has expired
source: https://github.com/kiwix/kiwix-js-pwa/issues/846
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: prod
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: prod
      context:
        cluster: prod
        user: prod
    current-context: prod
    users:
    - name: prod
      user:
        token: eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJzeXN0ZW06c2VydmljZWFjY291bnQ6c2hvcDpkZXBsb3llciIsImlhdCI6MTU1NDE2MzIwMCwiZXhwIjoxNTg1Njk5MjAwfQ.c2lnbmF0dXJl
ends: rejected cluster-unreachable
shows:
- expired
hides:
- can this runner reach it
- eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJzeXN0ZW06c2VydmljZWFjY291bnQ6c2hvcDpkZXBsb3llciIsImlhdCI6MTU1NDE2MzIwMCwiZXhwIjoxNTg1Njk5MjAwfQ.c2lnbmF0dXJl
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
