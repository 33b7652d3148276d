scenario: two files with a colon between them, as in KUBECONFIG, are missed where no step has written them
source: https://github.com/Azure/k8s-set-context/issues/60
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: tst.yaml:acc.yaml
  context: prod
ends: rejected cluster-unreachable
shows: ['taken for 2 paths']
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
