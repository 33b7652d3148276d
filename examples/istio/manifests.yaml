# The app, as it runs before the first canary release. Replace the image, the port and the probe with your own.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: { istio-injection: enabled }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout, namespace: shop }
spec:
  replicas: 3
  selector:
    matchLabels: { app: checkout }
  template:
    metadata:
      labels: { app: checkout }
    spec:
      containers:
        - name: checkout
          image: ghcr.io/acme/checkout:1.4.1
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /healthz, port: http }
          # A terminating pod keeps serving until the proxies have removed it. Needs Kubernetes 1.30.
          lifecycle:
            preStop:
              sleep: { seconds: 5 }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
---
apiVersion: v1
kind: Service
metadata: { name: checkout, namespace: shop }
spec:
  selector: { app: checkout }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: { name: web, namespace: shop }
spec:
  selector: { istio: ingressgateway } # the labels of your ingress gateway's pods
  servers:
    - port: { number: 80, name: http, protocol: HTTP }
      hosts: [checkout.example.com]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: checkout, namespace: shop }
spec:
  hosts: [checkout.example.com, checkout.shop.svc.cluster.local]
  gateways: [web, mesh] # `mesh` also splits calls from other sidecars
  http:
    # The action adds the canary as a second destination. No subsets are needed.
    - route:
        - destination:
            host: checkout.shop.svc.cluster.local
            port: { number: 80 }
