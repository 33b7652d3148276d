scenario: an AuthorizationPolicy that allows only the gateway is copied for the canary pods
source: https://github.com/fluxcd/flagger/issues/1237
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
shows: [AuthorizationPolicy shop/web-canary]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: { name: web }
spec: { selector: { matchLabels: { app: web } }, action: ALLOW, rules: [{ from: [{ source: { principals: [cluster.local/ns/istio-system/sa/gateway] } }] }] }
