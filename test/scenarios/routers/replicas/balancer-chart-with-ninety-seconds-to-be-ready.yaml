scenario: a proxy behind its own load balancer, whose pods count after 90 s, goes by pods
source: https://github.com/helm/charts/issues/22752
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  metrics: |
    - preset: auto
users: service/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: web, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 3
  minReadySeconds: 90
  selector: { matchLabels: { app: web, release: shop } }
  template:
    metadata: { labels: { app: web, release: shop } }
    spec:
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web, annotations: { service.beta.kubernetes.io/aws-load-balancer-type: nlb } }
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector: { app: web, release: shop }
  ports: [ { name: http, port: 80, targetPort: 8080 } ]
