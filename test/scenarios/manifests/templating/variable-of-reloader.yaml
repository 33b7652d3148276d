scenario: a manifest without the env variable that Reloader added to the Deployment is promoted
source: https://github.com/stakater/Reloader/issues/916
base: [deployment, service, httproute]
with:
  image: ""
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web, annotations: { configmap.reloader.stakater.com/reload: web-config } }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers:
            - { name: web, image: "ghcr.io/acme/web:2", ports: [{ name: http, containerPort: 8080 }], envFrom: [{ configMapRef: { name: web-config } }] }
users: httproute/web
ends: promoted completed
---
kind: Deployment
metadata: { annotations: { configmap.reloader.stakater.com/reload: web-config } }
spec:
  template:
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }], envFrom: [{ configMapRef: { name: web-config } }], env: [{ name: STAKATER_WEB_CONFIG_CONFIGMAP, value: 1f6e5c2a }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web-config }
data: { LOG_LEVEL: info }
