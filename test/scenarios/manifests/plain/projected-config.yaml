scenario: a manifest whose projected volume refers to a missing ConfigMap is rejected
source: https://github.com/fluxcd/flagger/issues/432
base: [deployment, service]
with:
  manifest: k8s/web.yaml
files:
  k8s/web.yaml: |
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
              image: ghcr.io/acme/web:1
              ports: [{ name: http, containerPort: 8080 }]
              volumeMounts: [{ name: config, mountPath: /etc/web }]
          volumes:
            - name: config
              projected: { sources: [{ configMap: { name: web-config-h5d8t } }, { downwardAPI: { items: [{ path: labels, fieldRef: { fieldPath: metadata.labels } }] } }] }
users: httproute/web
ends: rejected invalid-config
rules: [reference-missing]
shows: [web-config-h5d8t, web-config-7k2m9]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web-config-7k2m9 }
data: { app.yaml: "log: info" }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
