scenario: an app with two Services and no route is rejected as ambiguous instead of being treated as a queue worker
source: GoogleCloudPlatform/microservices-demo, kustomize build
base: [deployment-own-registry, service-unnamed-port]
ends: rejected ambiguous-service
rules: [service-ambiguous]
shows: ["route: replicas"]
---
apiVersion: v1
kind: Service
metadata: { name: web-external }
spec: { type: LoadBalancer, selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
