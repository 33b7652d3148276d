scenario: a gRPC Ingress with `upstream-hash-by` on a header is promoted with a warning
source: https://github.com/kubernetes/ingress-nginx/issues/4986
base: [deployment, service, ingress]
users: ingress/web
ends: promoted completed
rules: [route-pod-affinity, router-end-of-life]
shows:
  - upstream-hash-by
---
kind: Deployment
spec:
  replicas: 3
---
kind: Service
spec: { ports: [{ name: grpc, port: 80, targetPort: 8080 }] }
---
kind: Ingress
metadata:
  annotations:
    nginx.ingress.kubernetes.io/backend-protocol: GRPC
    nginx.ingress.kubernetes.io/upstream-hash-by: $http_x_shard
