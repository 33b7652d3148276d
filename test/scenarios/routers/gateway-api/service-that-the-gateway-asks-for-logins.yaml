scenario: "a Service that only a SecurityPolicy calls has no route and is rejected, and the error suggests `route: replicas`"
source: https://github.com/envoyproxy/gateway/issues/7449
base: [deployment, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas"]
hides: [HTTPRoute cart references the Service]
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: cart }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: cart, port: 80 }] }]
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata: { name: login }
spec:
  targetRefs: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart }]
  extAuth: { http: { backendRefs: [{ name: web, port: 80 }] } }
