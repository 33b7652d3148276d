scenario: the name of a cluster as AWS has it is refused with what a name has
source: https://docs.aws.amazon.com/cli/latest/reference/eks/update-kubeconfig.html
with:
  image: ghcr.io/acme/web:2
  deployment: web
  cluster-name: arn:aws:eks:eu-west-1:123456789012:cluster/prod
ends: rejected invalid-config
shows: ["cluster-name"]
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
