scenario: a config file that repeats its steps and metrics by anchors and merged keys is read
source: https://yaml.org/type/merge.html
with:
  image: ghcr.io/acme/web:2
  deployment: web
  weights: ""
  interval: ""
files:
  .github/canary.yml: "steps:\n  - &step { weight: 20, interval: 3s }\n  - { <<: *step, weight: 50 }\nmetrics:\n  - &errors\n    name: errors\n    requests: http_requests_total{pod=~\"{{pods}}\"}\n    failures: http_requests_total{pod=~\"{{pods}}\", code=~\"5..\"}\n  - <<: *errors\n    name: server errors\n    failures: http_requests_total{pod=~\"{{pods}}\", code=\"500\"}\n"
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
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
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
