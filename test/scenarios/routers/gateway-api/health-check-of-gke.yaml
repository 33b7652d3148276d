scenario: a GKE HealthCheckPolicy for the Service is copied for the canary Service
source: https://github.com/artifact-keeper/artifact-keeper-iac/issues/125
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
shows: [HealthCheckPolicy shop/web-canary]
---
apiVersion: networking.gke.io/v1
kind: HealthCheckPolicy
metadata: { name: web }
spec: { default: { config: { type: HTTP, httpHealthCheck: { requestPath: /livez } } }, targetRef: { group: "", kind: Service, name: web } }
