scenario: "a meshed app is promoted with `route: replicas` without copying its AuthorizationPolicy"
source: istio.io, AuthorizationPolicy for a workload
base: [deployment, service]
with:
  route: replicas
users: service/web
ends: promoted completed
hides: ["Copying "]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: { name: web }
spec: { selector: { matchLabels: { app: web } }, action: ALLOW, rules: [{ from: [{ source: { namespaces: [shop] } }] }] }
