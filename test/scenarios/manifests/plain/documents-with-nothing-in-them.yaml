scenario: a bad version is rolled back when its manifest has empty and comment-only documents
source: https://github.com/castai/egressd/pull/110
base: [deployment, service, httproute, auto-metrics]
with:
  image: ""
  manifest: web.yaml
files:
  web.yaml: |
    ---
    # Source: web/templates/ingress.yaml
    ---
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: web }
    spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
    ---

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
              image: ghcr.io/acme/web:2-bad50
              ports: [{ name: http, containerPort: 8080 }]
    ---
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
