scenario: a variable that has a value in the pods, and that envsubst has left empty, is warned of
source: https://github.com/swdotcom/update-and-apply-kubernetes-configs/issues/4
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
              env:
                - name: PAYMENT_URL
                  value:
users: httproute/web
ends: promoted completed
shows: ["PAYMENT_URL"]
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
          env: [{ name: PAYMENT_URL, value: "http://payment" }]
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
