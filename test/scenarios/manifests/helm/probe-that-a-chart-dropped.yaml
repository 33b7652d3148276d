scenario: a manifest that drops stable's readiness probe is promoted with a warning
source: https://github.com/qdrant/qdrant-helm/issues/250
base: [deployment, service, httproute, auto-metrics]
with:
  image: ""
  manifest: k8s/web.yaml
users: httproute/web
files:
  k8s/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports:
                - name: http
                  containerPort: 8080
ends: promoted completed
rules: [manifest-drops-fields, preset-auto-selected, readiness-probe-missing]
shows: [readinessProbe]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }], readinessProbe: { httpGet: { path: /readyz, port: 8080 } } }
