scenario: an authority in base64 under the key for a path is told the key for data
source: https://github.com/kyma-project/cli/issues/2704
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
          server: "{{server}}"
          certificate-authority: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJtYWRlVXAKLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=
    users:
      - { name: deployer, user: { token: "{{token}}" } }
    contexts:
      - { name: prod, context: { cluster: prod, user: deployer, namespace: shop } }
    current-context: prod
users: httproute/web
ends: rejected cluster-unreachable
shows: ["certificate-authority-data"]
hides: ["address of the machine", "can this runner reach it"]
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
