scenario: a kubeconfig in base64 whose line ends a form has made spaces is read, and told what it lacks
source: https://github.com/hgop/syllabus-2020/issues/17
with:
  image: ghcr.io/acme/web:2
  deployment: web
  command: plan
  kubeconfig: "YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNsdXN0ZXJzOiBbeyBuYW1lOiB0ZXN0LCBjbHVz dGVyOiB7IHNlcnZlcjogImh0dHBzOi8vMTI3LjAuMC4xOjY0NDMiIH0gfV0KdXNlcnM6IFtdCmNv bnRleHRzOiBbeyBuYW1lOiBwcm9kLCBjb250ZXh0OiB7IGNsdXN0ZXI6IGxvc3QtY2x1c3Rlciwg dXNlcjogY2kgfSB9XQpjdXJyZW50LWNvbnRleHQ6IHByb2QK"
ends: rejected cluster-unreachable
shows: ["lost-cluster"]
hides: ["YXBpVmVyc2lvbjog"]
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
