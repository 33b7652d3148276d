scenario: two labels that tell the replicas of the store apart are given as a list
source: https://github.com/thanos-io/thanos/issues/1174
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
  prometheus: "{{store}}?dedup=false&partial_response=false"
  metrics: |
    - preset: auto
      replica-labels: [site, prometheus_replica]
users: httproute/web
ends: rolled-back metric-failed
relabel:
  - target_label: site
    replacement: x
  - target_label: prometheus_replica
    replacement: "1"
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
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [ { name: web } ], rules: [ { backendRefs: [ { name: web, port: 80 } ] } ] }
