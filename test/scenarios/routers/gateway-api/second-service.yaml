scenario: when two Services select the same pods, the one that the route points to is used
source: a headless Service for peers or metrics, as many Helm charts have
with:
  image: registry.example/greeter:2
  deployment: greeter
  route: httproute/greeter
users: httproute/greeter
ends: promoted completed
rules: [bypass-service]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: greeter }
spec:
  replicas: 2
  selector: { matchLabels: { app: greeter } }
  template:
    metadata: { labels: { app: greeter } }
    spec:
      containers: [{ name: greeter, image: "registry.example/greeter:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: greeter }
spec: { selector: { app: greeter }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: greeter-headless }
spec: { selector: { app: greeter }, ports: [{ port: 80, targetPort: http }], clusterIP: None }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: greeter }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: greeter, port: 80 }]
