scenario: an EnvoyFilter that rate limits the app's sidecars is copied for the canary
source: https://github.com/envoyproxy/envoy/issues/30746
base: [deployment, service]
users: virtualservice/web
ends: promoted completed
shows: [EnvoyFilter shop/web-canary]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec: { hosts: [shop.example], gateways: [istio-system/public], http: [{ route: [{ destination: { host: web } }] }] }
---
apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata: { name: web }
spec:
  workloadSelector: { labels: { app: web } }
  configPatches: [{ applyTo: HTTP_FILTER, match: { context: SIDECAR_INBOUND }, patch: { operation: INSERT_BEFORE, value: { name: envoy.filters.http.local_ratelimit } } }]
