scenario: a token as it stands in its Secret is still in base64, and is told so
source: https://github.com/ollypom/ee-jenkins/pull/1
with:
  image: ghcr.io/acme/web:2
  deployment: web
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{ name: prod, cluster: { server: "{{server}}", insecure-skip-tls-verify: true } }]
    contexts: [{ name: prod, context: { cluster: prod, user: deploy } }]
    current-context: prod
    users: [{ name: deploy, user: { token: ZXlKaGJHY2lPaUpTVXpJMU5pSXNJbXRwWkNJNkluZ2lmUS5leUp6ZFdJaU9pSnplWE4wWlcwNmMyVnlkbWxqWldGalkyOTFiblE2YzJodmNEcGtaWEJzYjNraWZRLmMybG5ibUYwZFhKbA== } }]
ends: rejected cluster-unreachable
shows: ['base64']
hides: ['ZXlKaGJHY2lPaUpTVXpJMU5pSXNJbXRwWkNJNkluZ2lmUS5leUp6ZFdJaU9pSnplWE4wWlcwNmMyVnlkbWxqWldGalkyOTFiblE2YzJodmNEcGtaWEJzYjNraWZRLmMybG5ibUYwZFhKbA==']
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
