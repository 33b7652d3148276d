scenario: a quota for pods of one priority, which are others, is no obstacle
source: kubernetes.io, "Resource Quotas", resource quota per PriorityClass
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: httproute/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: pods-high }
spec: { hard: { pods: "2" }, scopeSelector: { matchExpressions: [{ operator: In, scopeName: PriorityClass, values: [high] }] } }
status: { hard: { pods: "2" }, used: { pods: "0" } }
