scenario: what helm upgrade --dry-run prints is refused with the command that prints a manifest
source: https://github.com/helm/helm/issues/1537
with:
  deployment: web
  manifest: web.yaml
files:
  web.yaml: |
    Release "web" has been upgraded. Happy Helming!
    NAME: web
    LAST DEPLOYED: Tue Mar  3 10:12:01 2026
    NAMESPACE: shop
    STATUS: pending-upgrade
    REVISION: 8
    HOOKS:
    MANIFEST:
    ---
    # Source: web/templates/deployment.yaml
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
              image: ghcr.io/acme/web:2
              ports: [{ name: http, containerPort: 8080 }]

    NOTES:
    1. Open the shop with:
      kubectl port-forward service/web 8080:80
users: httproute/web
ends: rejected invalid-config
shows: [helm template]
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
