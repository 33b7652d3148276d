scenario: a frontend behind an Istio gateway is promoted, with a warning that its LoadBalancer Service bypasses the route
source: https://github.com/GoogleCloudPlatform/microservices-demo/issues/271
with:
  image: ghcr.io/acme/frontend:2
  deployment: frontend
users: virtualservice/frontend-ingress
ends: promoted completed
rules: [bypass-service]
shows: ['frontend-external']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: frontend }
spec:
  replicas: 2
  selector: { matchLabels: { app: frontend } }
  template:
    metadata: { labels: { app: frontend }, annotations: { sidecar.istio.io/rewriteAppHTTPProbers: "true" } }
    spec:
      containers:
        - { name: frontend, image: "ghcr.io/acme/frontend:1", ports: [{ containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: frontend }
spec: { selector: { app: frontend }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: frontend-external }
spec: { selector: { app: frontend }, ports: [{ name: http, port: 80, targetPort: 8080 }], type: LoadBalancer }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: frontend-ingress }
spec: { hosts: ["*"], gateways: [istio-gateway], http: [{ route: [{ destination: { host: frontend, port: { number: 80 } } }] }] }
