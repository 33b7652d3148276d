scenario: two DestinationRules for one host, for the gateway and for sidecars, also cover the canary
source: https://github.com/istio/istio/issues/52519
base: [deployment, service]
users: virtualservice/web
ends: promoted completed
shows: ['web-ingress']
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: web-ingress }
spec:
  host: web.shop.svc.cluster.local
  exportTo: [istio-system]
  trafficPolicy: { tls: { mode: ISTIO_MUTUAL } }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: web }
spec:
  host: web.shop.svc.cluster.local
  exportTo: [., callers]
  trafficPolicy: { tls: { mode: ISTIO_MUTUAL }, connectionPool: { http: { http2MaxRequests: 1000 } } }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web.example]
  gateways: [istio-system/public]
  http:
    - route: [{ destination: { host: web } }]
