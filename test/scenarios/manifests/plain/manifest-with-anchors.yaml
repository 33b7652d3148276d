scenario: a manifest that uses YAML anchors for its labels and probe is promoted
source: https://github.com/fluxcd/helm-controller/issues/372
base: [deployment, service, httproute, auto-metrics]
with:
  image: ""
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
      labels: &labels
        app: web
    spec:
      replicas: 2
      selector:
        matchLabels: *labels
      template:
        metadata:
          labels: *labels
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports: [{ name: http, containerPort: 8080 }]
              readinessProbe: &probe
                httpGet: { path: /healthz, port: http }
                periodSeconds: 5
              livenessProbe:
                <<: *probe
                periodSeconds: 30
users: httproute/web
ends: promoted completed
rules: [manifest-unreleased-fields, preset-auto-selected]
