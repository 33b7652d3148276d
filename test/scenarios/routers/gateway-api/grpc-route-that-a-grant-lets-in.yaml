scenario: a GRPCRoute in another namespace with a ReferenceGrant is not discovered, and the error suggests its `route` value
source: https://github.com/nginx/nginx-gateway-fabric/issues/2333
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected route-not-found
rules: [route-none-found]
shows: [grpcroute/edge/web]
---
apiVersion: v1
kind: Namespace
metadata: { name: edge }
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
spec: { selector: { app: web }, ports: [{ name: grpc, port: 8080, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: { name: edge }
spec:
  from: [{ group: gateway.networking.k8s.io, kind: GRPCRoute, namespace: edge }]
  to: [{ group: "", kind: Service }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: { name: web, namespace: edge }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 8080, namespace: shop }] }]
