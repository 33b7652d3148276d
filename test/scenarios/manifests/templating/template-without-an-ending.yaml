scenario: a manifest file without an extension is promoted
source: https://github.com/steebchen/kubectl/issues/10
base: [deployment, service, httproute]
with:
  image: ""
  deployment: ""
  manifest: my-template
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: dev, cluster: { server: "{{server}}" } }]
    users: [{ name: dev, user: { token: "{{token}}" } }]
    contexts: [{ name: dev, context: { cluster: dev, user: dev } }]
    current-context: dev
  namespace: shop
env:
  KUBECTL_VERSION: "1.14"
files:
  my-template: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers: [{ name: web, image: ghcr.io/acme/web:2, ports: [{ name: http, containerPort: 8080 }] }]
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: web }
    spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
users: httproute/web
ends: promoted completed
