scenario: a bad version is rolled back when the caller's Sidecar lists only the stable host
source: https://github.com/banzaicloud/istio-operator/issues/929
base: [deployment, service, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: cart }
spec:
  replicas: 2
  selector: { matchLabels: { app: cart } }
  template:
    metadata: { labels: { app: cart } }
    spec:
      containers:
        - name: cart
          image: ghcr.io/acme/cart:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: cart }
spec: { selector: { app: cart }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: { name: cart }
spec:
  workloadSelector: { labels: { app: cart } }
  egress: [{ hosts: [istio-system/*, shop/web.shop.svc.cluster.local] }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: web }
spec:
  hosts: [web]
  gateways: [mesh]
  http:
    - retries:
        attempts: 5
        perTryTimeout: 60s
        retryOn: gateway-error,connect-failure,refused-stream
      timeout: 300s
      route: [{ destination: { host: web } }]
