scenario: a manifest that changes only a ConfigMap without a hash suffix ends as unchanged, and the report names it
source: https://github.com/datacommonsorg/website/pull/2332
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
              image: ghcr.io/acme/web:1
              ports:
                - name: http
                  containerPort: 8080
              envFrom:
                - configMapRef:
                    name: web-settings
    ---
    apiVersion: v1
    kind: ConfigMap
    metadata: { name: web-settings }
    data: { THEME: dark }
ends: unchanged already-running
rules: [manifest-stale-config]
shows: [web-settings]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }], envFrom: [{ configMapRef: { name: web-settings } }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web-settings }
data: { THEME: light }
