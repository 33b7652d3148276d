scenario: one of two chart instances that differ only in the instance label is promoted
source: https://github.com/fluxcd/flagger/issues/1257
base: [auto-metrics]
with:
  image: ghcr.io/acme/myapp:2
  deployment: myapp-prod0
users: httproute/myapp-prod0
ends: promoted completed
rules: [preset-auto-selected]
hides: ['myapp-prod1']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: myapp-prod0 }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: myapp, app.kubernetes.io/instance: myapp-prod0 } }
  template:
    metadata: { labels: { app.kubernetes.io/name: myapp, app.kubernetes.io/instance: myapp-prod0 } }
    spec:
      containers: [{ name: myapp, image: "ghcr.io/acme/myapp:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: myapp-prod0 }
spec: { selector: { app.kubernetes.io/name: myapp, app.kubernetes.io/instance: myapp-prod0 }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: myapp-prod1 }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: myapp, app.kubernetes.io/instance: myapp-prod1 } }
  template:
    metadata: { labels: { app.kubernetes.io/name: myapp, app.kubernetes.io/instance: myapp-prod1 } }
    spec:
      containers: [{ name: myapp, image: "ghcr.io/acme/myapp:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: myapp-prod1 }
spec: { selector: { app.kubernetes.io/name: myapp, app.kubernetes.io/instance: myapp-prod1 }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: myapp-prod0 }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: myapp-prod0, port: 80 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: myapp-prod1 }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: myapp-prod1, port: 80 }]
