scenario: a kubeconfig whose token lies in a file that a step has written, with its line end
source: https://github.com/kubernetes-client/java/pull/36
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster:
          server: "{{server}}"
          insecure-skip-tls-verify: true
    users:
      - name: deployer
        user:
          tokenFile: "{{workspace}}/token"
    contexts: [{ name: prod, context: { cluster: prod, user: deployer, namespace: shop } }]
    current-context: prod
files:
  token: |
    {{token}}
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
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
