scenario: a container whose dash has no space behind it is refused with its line
source: https://github.com/coreos/container-linux-update-operator/issues/189
with:
  manifest: k8s/web.yaml
  deployment: web
  metrics: |
    - preset: auto
files:
  k8s/web.yaml: |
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
          -name: web
            image: ghcr.io/acme/web:2
            ports: [{ name: http, containerPort: 8080 }]
users: httproute/web
ends: rejected invalid-config
shows: ["k8s/web.yaml", "space"]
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
