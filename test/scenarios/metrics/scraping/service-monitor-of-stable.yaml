scenario: a ServiceMonitor that selects by the Service's label also scrapes the canary pods
source: https://github.com/MicrosoftDocs/azure-devops-docs/issues/12867
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
---
kind: Service
metadata: { labels: { app: web } }
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: web, labels: { release: prometheus } }
spec: { selector: { matchLabels: { app: web } }, endpoints: [{ port: http, interval: 15s }] }
