scenario: a manifest whose affinity is a text, as the values of a chart have it, is refused with that field
source: https://github.com/codecentric/helm-charts/pull/469
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  manifest: k8s/web.yaml
files:
  k8s/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata:
          labels: { app: web }
        spec:
          affinity: |
            podAntiAffinity:
              preferredDuringSchedulingIgnoredDuringExecution: []
          containers:
            - name: web
              image: ghcr.io/acme/web:1
              ports: [{ name: http, containerPort: 8080 }]
users: httproute/web
ends: rejected invalid-config
shows: ["affinity", "k8s/web.yaml"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
