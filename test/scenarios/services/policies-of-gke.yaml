scenario: a Service with a group of endpoints, a health check and a time limit of GKE
source: https://github.com/artifact-keeper/artifact-keeper-iac/issues/125
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: httproute/web
ends: promoted completed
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
metadata: { name: web, annotations: { cloud.google.com/neg: '{"exposed_ports":{"80":{"name":"web"}}}', cloud.google.com/neg-status: '{"network_endpoint_groups":{"80":"web"},"zones":["europe-west1-b"]}' } }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
---
apiVersion: networking.gke.io/v1
kind: HealthCheckPolicy
metadata: { name: web }
spec: { default: { config: { type: HTTP, httpHealthCheck: { requestPath: /livez } } }, targetRef: { group: "", kind: Service, name: web } }
---
apiVersion: networking.gke.io/v1
kind: GCPBackendPolicy
metadata: { name: web }
spec: { default: { timeoutSec: 40, connectionDraining: { drainingTimeoutSec: 60 } }, targetRef: { group: "", kind: Service, name: web } }
