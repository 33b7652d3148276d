scenario: the stable Deployment is promoted on an HTTPRoute that already splits between it and a hand-made canary
source: https://kubernetes.recipes/recipes/deployments/canary-deployment-gateway-api-traffic-splitting/
with:
  image: ghcr.io/acme/web:2
  deployment: my-app-stable
users: httproute/my-app
ends: promoted completed
rules: [route-weights-scaled]
shows: ['my-app-canary']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: my-app-stable }
spec:
  replicas: 3
  selector: { matchLabels: { app: my-app, version: stable } }
  template:
    metadata: { labels: { app: my-app, version: stable } }
    spec:
      containers: [{ name: my-app-stable, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: my-app-canary }
spec:
  replicas: 1
  selector: { matchLabels: { app: my-app, version: canary } }
  template:
    metadata: { labels: { app: my-app, version: canary } }
    spec:
      containers: [{ name: my-app-canary, image: "ghcr.io/acme/web:1.1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: my-app-stable }
spec: { selector: { app: my-app, version: stable }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: my-app-canary }
spec: { selector: { app: my-app, version: canary }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: my-app }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: my-app-stable, port: 80, weight: 90 }, { name: my-app-canary, port: 80, weight: 10 }] }] }
