scenario: a manifest with the markers of a merge in it is refused with the cause
source: https://github.com/openobserve/openobserve-helm-chart/pull/213
with:
  deployment: web
  metrics: |
    - preset: auto
  manifest: web.yaml
files:
  web.yaml: |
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
              image: ghcr.io/acme/web:2
              ports: [{ name: http, containerPort: 8080 }]
    <<<<<<< HEAD
          terminationGracePeriodSeconds: 45
    =======
          enableServiceLinks: false
    >>>>>>> main
users: httproute/web
ends: rejected invalid-config
shows: ["web.yaml", "conflict"]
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
          image: ghcr.io/acme/web:1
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
