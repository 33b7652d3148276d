scenario: a Deployment from a generic app chart that selects by a controller label is promoted
source: https://github.com/bjw-s-labs/helm-charts/issues/154
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: httproute/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, labels: { app.kubernetes.io/controller: main, app.kubernetes.io/instance: web, app.kubernetes.io/name: web, app.kubernetes.io/managed-by: Helm, helm.sh/chart: web-3.2.1 } }
spec:
  revisionHistoryLimit: 3
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/controller: main, app.kubernetes.io/name: web, app.kubernetes.io/instance: web } }
  template:
    metadata: { annotations: { checksum/config: 6bd1 }, labels: { app.kubernetes.io/controller: main, app.kubernetes.io/instance: web, app.kubernetes.io/name: web } }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      containers:
        - { name: main, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web, labels: { app.kubernetes.io/service: web, app.kubernetes.io/instance: web, app.kubernetes.io/name: web } }
spec: { selector: { app.kubernetes.io/controller: main, app.kubernetes.io/instance: web, app.kubernetes.io/name: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
