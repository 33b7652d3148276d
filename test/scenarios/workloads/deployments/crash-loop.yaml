scenario: a version that crashes is said at once
source: https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#container-restarts
with:
  image: registry.example/web:2-crash
  deployment: web
  ready-timeout: 20s
  metrics: |
    - preset: auto
users: httproute/web
ends: rolled-back canary-not-ready
shows:
  - "warning: the canary does not start: pod web-canary-"
  - "CrashLoopBackOff; last exit code 1"
  - "**What to do next**"
hides:
  - "back-off 40s"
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
