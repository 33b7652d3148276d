scenario: a namespace that still has the flag of kubectl before it is refused with its name
source: https://github.com/gravitee-io/gravitee-kubernetes-operator/pull/361
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  namespace: "-n shop"
users: httproute/web
ends: rejected invalid-config
shows: ["namespace", "shop"]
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
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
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
