scenario: a kubeconfig whose line ends were escaped for set-output is refused with the cause
source: https://github.com/deliverybot/helm/pull/39
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: "apiVersion: v1%0Akind: Config%0Aclusters:%0A  - name: prod%0A    cluster: { server: \"{{server}}\", insecure-skip-tls-verify: true }%0Ausers:%0A  - name: ci%0A    user: { token: \"{{token}}\" }%0Acontexts:%0A  - name: prod%0A    context: { cluster: prod, user: ci, namespace: shop }%0Acurrent-context: prod%0A"
users: httproute/web
ends: rejected cluster-unreachable
shows: ["line"]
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
