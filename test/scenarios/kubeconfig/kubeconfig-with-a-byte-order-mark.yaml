scenario: a kubeconfig that PowerShell wrote with a byte order mark and its line ends is read
source: https://github.com/OpenUnison/openunison-k8s/issues/114
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: "\ufeffapiVersion: v1\r\nkind: Config\r\nclusters:\r\n  - name: prod\r\n    cluster: { server: \"{{server}}\", insecure-skip-tls-verify: true }\r\nusers:\r\n  - name: ci\r\n    user: { token: \"{{token}}\" }\r\ncontexts:\r\n  - name: prod\r\n    context: { cluster: prod, user: ci, namespace: shop }\r\ncurrent-context: prod\r\n"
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
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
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
