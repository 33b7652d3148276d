scenario: a manifest without the variable that Reloader has written into the Deployment is released
source: https://github.com/stakater/Reloader/issues/916
with:
  manifest: web.yaml
  deployment: web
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }], envFrom: [{ configMapRef: { name: web-config } }], env: [{ name: STAKATER_WEB_CONFIG_CONFIGMAP, value: 1f6e5c2a }] }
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
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web-config }
data: { LOG_LEVEL: info }
