scenario: in a file with three Deployments, the one named in `deployment` is promoted
source: kustomize build deploy/ of a monorepo with one image for all
with:
  image: ghcr.io/acme/shop:2
  manifest: all.yaml
  deployment: api
files:
  all.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: shop, component: web } }
      template:
        metadata: { labels: { app: shop, component: web } }
        spec:
          containers:
            - { name: web, image: "ghcr.io/acme/shop:1", ports: [{ name: http, containerPort: 8080 }] }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: api }
    spec:
      replicas: 2
      selector: { matchLabels: { app: shop, component: api } }
      template:
        metadata: { labels: { app: shop, component: api } }
        spec:
          containers:
            - { name: api, image: "ghcr.io/acme/shop:1", ports: [{ name: http, containerPort: 8080 }] }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: worker }
    spec:
      replicas: 2
      selector: { matchLabels: { app: shop, component: worker } }
      template:
        metadata: { labels: { app: shop, component: worker } }
        spec:
          containers:
            - { name: worker, image: "ghcr.io/acme/shop:1", ports: [] }
users: httproute/api
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop, component: api } }
  template:
    metadata: { labels: { app: shop, component: api } }
    spec:
      containers:
        - { name: api, image: "ghcr.io/acme/shop:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop, component: web } }
  template:
    metadata: { labels: { app: shop, component: web } }
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/shop:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop, component: worker } }
  template:
    metadata: { labels: { app: shop, component: worker } }
    spec:
      containers:
        - { name: worker, image: "ghcr.io/acme/shop:1", ports: [] }
---
apiVersion: v1
kind: Service
metadata: { name: api }
spec: { selector: { app: shop, component: api }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: shop, component: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: api }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: api, port: 80 }] }] }
