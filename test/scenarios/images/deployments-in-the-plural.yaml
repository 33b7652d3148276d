scenario: the words of kubectl set image, with the kind in the plural, are released
source: https://github.com/Azure/aks-set-context/issues/63
with:
  image: web=acme.azurecr.io/web:f3a91c2b7d4e5f60718293a4b5c6d7e8f9012345
  deployment: deployments/web
  metrics: |
    - preset: auto
  namespace: shop
users: httproute/web
ends: promoted completed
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
        - name: web
          image: acme.azurecr.io/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
