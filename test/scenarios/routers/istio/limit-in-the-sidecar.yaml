scenario: a rate limit in the sidecars of one app holds for the new pods too
source: https://github.com/envoyproxy/envoy/issues/30746
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: virtualservice/web
ends: promoted completed
shows: ['copying for the canary: EnvoyFilter shop/web-canary']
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
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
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
