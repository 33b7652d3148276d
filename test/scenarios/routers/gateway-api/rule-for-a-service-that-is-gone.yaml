scenario: a route with a rule for a Service that is gone is refused with its name
source: https://github.com/envoyproxy/gateway/issues/7483
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected route-not-accepted
shows:
  - archive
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
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web, annotations: { sandbox/controller: gateway.envoyproxy.io/gatewayclass-controller } }
spec:
  parentRefs: [ { name: web } ]
  rules:
    - matches: [ { path: { type: PathPrefix, value: /old } } ]
      backendRefs: [ { name: archive, port: 80 } ]
    - { backendRefs: [ { name: web, port: 80 } ] }
