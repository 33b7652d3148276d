scenario: "a Service with `sessionAffinity: ClientIP` is promoted with `route: replicas`, and the affinity is reported"
source: Socket.IO on several pods, with sessionAffinity
base: [deployment]
with:
  route: replicas
  weights: 50
rps: 20
users: service/web
ends: promoted completed
rules: [route-version-affinity]
shows: ['ClientIP']
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }], sessionAffinity: ClientIP }
