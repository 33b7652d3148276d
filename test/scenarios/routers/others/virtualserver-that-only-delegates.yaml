scenario: a VirtualServer that hands its paths on says which VirtualServerRoute to name
source: nginx/kubernetes-ingress, examples/custom-resources/basic-configuration-vsr/cafe-virtual-server.yaml
with:
  image: registry.example/web:2
  deployment: web
  route: virtualserver/web
ends: rejected route-not-found
shows: [virtualserverroute/web-paths]
hides: [it names no backend]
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: k8s.nginx.org/v1
kind: VirtualServer
metadata: { name: web }
spec:
  host: shop.example
  upstreams: [{ name: web, service: web, port: 80 }]
  routes: [{ path: /, route: shop/web-paths }]
