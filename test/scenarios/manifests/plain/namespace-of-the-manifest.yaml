scenario: a manifest's namespace does not set the target, so a mismatch is rejected and the error suggests `namespace`
source: https://github.com/Azure/k8s-deploy/issues/163
base: [deployment, service, httproute]
with:
  namespace: ''
  manifest: web.yaml
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}" } }]
    users: [{ name: ci, user: { token: "{{token}}" } }]
    contexts: [{ name: prod, context: { cluster: prod, user: ci } }]
    current-context: prod
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web, namespace: shop }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers:
            - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
ends: rejected invalid-config
rules: [manifest-namespace-mismatch]
shows: ["`shop`"]
