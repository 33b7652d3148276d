scenario: a token that the cluster does not know is called so, and no right is asked for
source: https://github.com/kubesphere/ks-devops/issues/578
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
          insecure-skip-tls-verify: true
    users:
      - { name: deployer, user: { token: "made-up-token-9034" } }
    contexts:
      - { name: prod, context: { cluster: prod, user: deployer, namespace: shop } }
    current-context: prod
users: httproute/web
ends: rejected cluster-unreachable
shows: ["refuses the credentials", "still valid"]
hides: ["made-up-token-9034"]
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
