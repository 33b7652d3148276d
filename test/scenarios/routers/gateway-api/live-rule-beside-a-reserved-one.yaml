scenario: a release through an HTTPRoute with one rule shared with a static site and one for the app alone is promoted
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/pull/226
base: [deployment, service]
users: httproute/web
ends: promoted completed
rules: [route-weights-scaled]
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
metadata: { name: static }
spec:
  replicas: 2
  selector: { matchLabels: { app: static } }
  template:
    metadata: { labels: { app: static } }
    spec:
      containers:
        - name: app
          image: nginx:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: static }
spec:
  selector: { app: static }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - name: live
      backendRefs: [{ name: web, port: 80, weight: 70 }, { name: static, port: 80, weight: 30 }]
    - name: reserved
      matches: [{ path: { type: PathPrefix, value: /next } }]
      backendRefs: [{ name: web, port: 80, weight: 100 }]
