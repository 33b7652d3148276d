scenario: a container without an image, which a patch under another name has added, is refused
source: https://github.com/kubernetes-sigs/kustomize/issues/5118
with:
  manifest: k8s/web.yaml
  deployment: web
  metrics: |
    - preset: auto
  image: ghcr.io/acme/web:2
users: httproute/web
files:
  k8s/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
            - name: storefront
              env:
                - name: STAGE
                  value: production
            - name: web
              image: ghcr.io/acme/web
              ports:
                - name: http
                  containerPort: 8080
ends: rejected invalid-config
shows:
  - storefront
hides:
  - give `image`,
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
