scenario: an Azure HealthCheckPolicy for the Service is copied for the canary Service
source: https://learn.microsoft.com/azure/application-gateway/for-containers/custom-health-probe
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
shows: [HealthCheckPolicy shop/web-canary]
---
apiVersion: alb.networking.azure.io/v1
kind: HealthCheckPolicy
metadata: { name: web }
spec: { default: { http: { path: /livez } }, targetRef: { group: "", kind: Service, name: web } }
