scenario: a value in angle brackets that nobody has filled in is warned of
source: https://github.com/kubernetes/test-infra/issues/29936
with:
  manifest: k8s/web.yaml
  deployment: web
  metrics: |
    - preset: auto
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
            - name: web
              image: ghcr.io/acme/web:2
              ports:
                - name: http
                  containerPort: 8080
              env:
                - name: APP_ID
                  value: "<<your-app-id>>"
ends: promoted completed
shows:
  - APP_ID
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
