scenario: route discovery works with a second Service for metrics, which gets a warning that it bypasses the route
source: helm create, with a Service for a ServiceMonitor beside it
with:
  image: registry.example/api:2
  deployment: api
users: httproute/api
ends: promoted completed
rules: [bypass-service]
shows: [Service api-metrics]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  replicas: 2
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      containers:
        - name: api
          image: registry.example/api:1
          ports: [{ name: http, containerPort: 8080 }, { name: metrics, containerPort: 9090 }]
---
apiVersion: v1
kind: Service
metadata: { name: api }
spec: { selector: { app: api }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: api-metrics }
spec: { selector: { app: api }, ports: [{ port: 9090, targetPort: metrics }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: api }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: api, port: 80 }] }]
