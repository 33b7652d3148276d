scenario: a kubeconfig whose certificate a terminal has wrapped is refused with the line
source: https://github.com/openshift/origin/issues/15939
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
      - name: prod
        cluster:
          certificate-authority-data: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCm1hZGUt
    dXAtY2VydGlmaWNhdGUKLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=
          server: "{{server}}"
    users:
      - name: ci
        user: { token: "{{token}}" }
    contexts:
      - name: prod
        context: { cluster: prod, user: ci, namespace: shop }
    current-context: prod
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
