scenario: a manifest in which only a ConfigMap without a hash has changed releases nothing, and says so
source: https://github.com/datacommonsorg/website/pull/2332
with:
  manifest: k8s/web.yaml
  deployment: web
  metrics: |
    - preset: auto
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
shows:
  - web-settings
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }], envFrom: [{ configMapRef: { name: web-settings } }] }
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
metadata: { name: web-settings }
data: { THEME: light }
