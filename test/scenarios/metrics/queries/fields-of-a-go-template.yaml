scenario: the fields of a template of Go are refused with the placeholders that they are here
source: https://github.com/nicholasjackson/consul-release-controller (plugins/prometheus/queries.go)
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{namespace="{{ .Namespace }}", pod=~"{{ .Name }}-[0-9a-z]+-[0-9a-z]+", code!~"5.*"}[{{ .Interval }}]))
      min: 1
users: httproute/web
ends: rejected invalid-config
shows: ["did you mean `{{namespace}}`", "did you mean `{{window}}`", "{{pods}}"]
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
