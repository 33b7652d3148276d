scenario: a kubeconfig with a version of credentials that kubectl no longer takes is used all the same
source: https://github.com/aws/aws-cli/issues/6921
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: eks, cluster: { server: "{{server}}" } }]
    contexts: [{ name: eks, context: { cluster: eks, user: eks, namespace: shop } }]
    current-context: eks
    users:
      - name: eks
        user:
          exec:
            apiVersion: client.authentication.k8s.io/v1alpha1
            command: echo
            args: ['{"apiVersion":"client.authentication.k8s.io/v1beta1","kind":"ExecCredential","status":{"token":"{{token}}"}}']
  metrics: |
    - preset: auto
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
