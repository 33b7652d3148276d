scenario: a limit that is written as the condition of KubeVela is told its key
source: kubevela/workflow, pkg/providers/legacy/metrics/metrics.cue
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: successes
      query: |
        sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
      condition: ">=0.95"
      duration: 5m
      failDuration: 2m
users: httproute/web
ends: rejected invalid-config
shows: ["condition", "min"]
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
