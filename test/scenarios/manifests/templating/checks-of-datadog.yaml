scenario: Datadog Agent template variables in an annotation are not reported as placeholders
source: https://github.com/open-telemetry/opentelemetry-operator/issues/426
base: [deployment, service, httproute]
with:
  image: ""
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata:
          labels: { app: web }
          annotations:
            ad.datadoghq.com/web.checks: |
              {"openmetrics":{"instances":[{"openmetrics_endpoint":"http://%%host%%:8080/metrics","metrics":[".*"]}]}}
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports: [{ name: http, containerPort: 8080 }]
users: httproute/web
ends: promoted completed
