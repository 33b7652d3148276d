scenario: a kubeconfig that echo has put on one line is refused with the cause
source: https://github.com/google-github-actions/get-gke-credentials/issues/20
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: 'apiVersion: v1 clusters: - cluster: server: https://192.0.2.7 name: shop contexts: - context: cluster: shop user: shop name: shop current-context: shop kind: Config users: - name: shop user: token: not-a-real-token' 
ends: rejected cluster-unreachable
shows: ['line breaks']
hides: ['not-a-real-token']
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
