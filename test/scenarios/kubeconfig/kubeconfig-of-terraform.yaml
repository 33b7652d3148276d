scenario: a kubeconfig between the marks that terraform output prints round it is read
source: https://github.com/ovh/terraform-provider-ovh/issues/487
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    <<EOT
    apiVersion: v1
    kind: Config
    current-context: shop
    clusters: [{ name: shop, cluster: { server: "{{server}}", insecure-skip-tls-verify: true } }]
    users: [{ name: shop, user: { token: "{{token}}" } }]
    contexts: [{ name: shop, context: { cluster: shop, user: shop, namespace: shop } }]

    EOT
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
