scenario: an HTTPRoute with a header rule for a hand-made canary is rejected, and the error suggests `canary-deployment`
source: https://github.com/wso2/apk/issues/775
with:
  image: ghcr.io/acme/bar:2
  deployment: bar
users: httproute/bar-route
ends: rejected object-exists
rules: [canary-name-taken, route-canary-backend-exists]
shows: [canary-deployment]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: bar }
spec:
  replicas: 2
  selector: { matchLabels: { app: bar } }
  template:
    metadata: { labels: { app: bar } }
    spec:
      containers: [{ name: bar, image: ghcr.io/acme/bar:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: bar-canary }
spec:
  replicas: 1
  selector: { matchLabels: { app: bar-canary } }
  template:
    metadata: { labels: { app: bar-canary } }
    spec:
      containers: [{ name: bar-canary, image: ghcr.io/acme/bar:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: bar-svc }
spec: { selector: { app: bar }, ports: [{ name: http, port: 8080, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: bar-svc-canary }
spec: { selector: { app: bar-canary }, ports: [{ name: http, port: 8080, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: bar-route }
spec:
  parentRefs: [{ name: web }]
  hostnames: [bar.example.com]
  rules:
    - matches: [{ headers: [{ type: Exact, name: env, value: canary }] }]
      backendRefs: [{ name: bar-svc-canary, port: 8080 }]
    - { backendRefs: [{ name: bar-svc, port: 8080 }] }
