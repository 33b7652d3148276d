scenario: a Service with a GKE NEG, HealthCheckPolicy and GCPBackendPolicy is promoted
source: https://github.com/artifact-keeper/artifact-keeper-iac/issues/125
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Service
metadata: { annotations: { cloud.google.com/neg: '{"exposed_ports":{"80":{"name":"web"}}}', cloud.google.com/neg-status: '{"network_endpoint_groups":{"80":"web"},"zones":["europe-west1-b"]}' } }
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
