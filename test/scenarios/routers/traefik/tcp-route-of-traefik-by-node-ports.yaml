scenario: an IngressRouteTCP with `nodePortLB` is rejected, as an IngressRoute would be
source: traefik/traefik, pkg/provider/kubernetes/crd/fixtures/tcp/with_node_port_service_lb.yml
base: [deployment-own-registry]
ends: rejected route-unsupported
rules: [traefik-node-port, route-splits-connections]
shows: [nodePortLB]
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
