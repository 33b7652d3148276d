scenario: an app whose sidecars require mutual TLS and a JWT is promoted
source: https://github.com/fluxcd/flagger/issues/1237
base: [deployment, service]
users: virtualservice/web
ends: promoted completed
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [web.example.com], gateways: [istio-system/public], http: [{ route: [{ destination: { host: web, port: { number: 80 } } }] }] }
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: { name: web }
spec: { selector: { matchLabels: { app: web } }, mtls: { mode: STRICT } }
---
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: { name: web }
spec: { selector: { matchLabels: { app: web } }, jwtRules: [{ issuer: "https://login.example.com" }] }
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: { name: web }
spec: { selector: { matchLabels: { app: web } }, action: ALLOW, rules: [{ from: [{ source: { requestPrincipals: ["*"] } }] }] }
