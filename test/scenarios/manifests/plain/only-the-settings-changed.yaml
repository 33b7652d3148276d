scenario: a manifest that changes only a ConfigMap ends as unchanged, and the ConfigMap is reported as not applied
source: https://github.com/fluxcd/flagger/issues/1704
with:
  deployment: web
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata: { name: settings }
    data: { LEVEL: debug }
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
              image: ghcr.io/acme/web:1
              ports: [{ name: http, containerPort: 8080 }]
              envFrom: [{ configMapRef: { name: settings } }]
users: httproute/web
ends: unchanged already-running
rules: [manifest-stale-config]
shows: [ConfigMap, settings]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { LEVEL: info }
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
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
          envFrom: [{ configMapRef: { name: settings } }]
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
