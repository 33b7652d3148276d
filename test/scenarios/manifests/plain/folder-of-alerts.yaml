scenario: a folder with nothing but alerts is told that there is no Deployment in it
source: https://github.com/Azure/k8s-deploy/issues/210
with:
  manifest: |
    k8s/production/alerts
files:
  k8s/production/alerts/kafka.yml: |
    apiVersion: monitoring.coreos.com/v1
    kind: PrometheusRule
    metadata: { name: kafka }
    spec: { groups: [{ name: kafka, rules: [{ alert: Lag, expr: lag > 100 }] }] }
  k8s/production/alerts/monitoring.yml: |
    apiVersion: monitoring.coreos.com/v1
    kind: PrometheusRule
    metadata: { name: monitoring }
    spec: { groups: [{ name: monitoring, rules: [{ alert: Lag, expr: lag > 100 }] }] }
ends: rejected invalid-config
shows:
  - folder
  - no YAML file right in it has a Deployment
hides:
  - "`deployment` is missing"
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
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
