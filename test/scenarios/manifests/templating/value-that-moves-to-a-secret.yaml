scenario: a variable that now comes from a Secret is released, and its old value is not shown
source: https://github.com/kubernetes/kubernetes/issues/46861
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
                - name: API_KEY
                  valueFrom:
                    secretKeyRef:
                      name: web-keys
                      key: api
ends: promoted completed
hides:
  - plain-key-4711
  - leaves out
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }], env: [{ name: API_KEY, value: plain-key-4711 }] }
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
---
apiVersion: v1
kind: Secret
metadata: { name: web-keys }
data: { api: bmV3LWtleQ== }
