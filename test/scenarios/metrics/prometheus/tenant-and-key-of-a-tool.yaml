scenario: the tenant and key of a tool for Grafana Cloud, given as headers, are told how a login is written
source: https://github.com/grafana-cold-storage/grizzly/pull/603
with:
  image: ghcr.io/acme/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: |
    tenant-id: 123456
    api-key: abcdef12345
  metrics: |
    - preset: auto
users: httproute/web
login: Basic MTIzNDU2OmFiY2RlZjEyMzQ1
ends: rejected metrics-unreachable
shows: ["(401)", "Basic"]
hides: ["abcdef12345"]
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
          image: "ghcr.io/acme/web:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
