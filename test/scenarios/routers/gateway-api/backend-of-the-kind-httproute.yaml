scenario: "a backendRef with the Service's name and `kind: HTTPRoute` is rejected, and the error points to `kind`"
source: https://github.com/istio/istio/issues/39160
with:
  image: ghcr.io/acme/productpage:2
  deployment: productpage
  route: httproute/bookinfo
ends: rejected route-not-accepted
rules: [route-no-stable-backend, route-not-accepted]
shows: ["`kind`"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: productpage }
spec:
  replicas: 2
  selector: { matchLabels: { app: productpage } }
  template:
    metadata: { labels: { app: productpage } }
    spec:
      containers:
        - name: productpage
          image: "ghcr.io/acme/productpage:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: productpage }
spec: { selector: { app: productpage }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: bookinfo }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: productpage, kind: HTTPRoute, group: gateway.networking.k8s.io }] }]
