scenario: "a single-pod Deployment without a route is rejected, and the error suggests `route: replicas` with `weights: 50`"
source: https://github.com/argoproj/argo-helm/issues/1986
with:
  image: ghcr.io/acme/web:2
  deployment: web
  weights: ""
  interval: 3s
ends: rejected route-not-found
rules: [route-none-found, interval-short]
shows: ["route: replicas", "`weights: 50`"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: web, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
  template:
    metadata: { labels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
    spec:
      initContainers: [ { name: copy, image: ghcr.io/acme/tools:1 } ]
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports:
            - { name: http, containerPort: 5556 }
            - { name: grpc, containerPort: 5557 }
            - { name: metrics, containerPort: 5558 }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop }
  ports: [ { name: http, port: 5556, targetPort: http }, { name: grpc, port: 5557, targetPort: grpc } ]
