scenario: node ports of an IngressRouteTCP are told of, as those of an IngressRoute
source: traefik/traefik, pkg/provider/kubernetes/crd/fixtures/tcp/with_node_port_service_lb.yml
with:
  image: registry.example/web:2
  deployment: web
ends: rejected route-unsupported
shows: [has nodePortLB]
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
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRouteTCP
metadata: { name: web }
spec:
  routes:
    - match: HostSNI(`*`)
      services: [{ name: web, port: 80, nodePortLB: true }]
