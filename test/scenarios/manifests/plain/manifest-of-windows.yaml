scenario: a manifest from Windows, with its mark and its line ends, is released
source: https://learn.microsoft.com/powershell/module/microsoft.powershell.core/about/about_character_encoding
with:
  deployment: web
  manifest: ./k8s/web.yaml
  metrics: |
    - preset: auto
files:
  k8s/web.yaml: "\ufeffapiVersion: apps/v1\r\nkind: Deployment\r\nmetadata:\r\n  name: web\r\nspec:\r\n  replicas: 2\r\n  selector:\r\n    matchLabels:\r\n      app: web\r\n  template:\r\n    metadata:\r\n      labels:\r\n        app: web\r\n    spec:\r\n      containers:\r\n        - name: web\r\n          image: ghcr.io/acme/web:2\r\n          ports:\r\n            - name: http\r\n              containerPort: 8080\r\n"
users: httproute/web
ends: promoted completed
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
