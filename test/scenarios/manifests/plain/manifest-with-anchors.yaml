scenario: a manifest that repeats its labels and its probe by anchors is released
source: https://github.com/fluxcd/helm-controller/issues/372
with:
  deployment: web
  manifest: web.yaml
  metrics: |
    - preset: auto
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
      labels: &labels
        app: web
    spec:
      replicas: 2
      selector:
        matchLabels: *labels
      template:
        metadata:
          labels: *labels
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports: [{ name: http, containerPort: 8080 }]
              readinessProbe: &probe
                httpGet: { path: /healthz, port: http }
                periodSeconds: 5
              livenessProbe:
                <<: *probe
                periodSeconds: 30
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
