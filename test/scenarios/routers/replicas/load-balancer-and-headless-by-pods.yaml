scenario: pods behind a load balancer of AWS that find each other before they are ready go by their number
source: https://github.com/bitnami/charts/issues/30392
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: 25, 50
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: client, containerPort: 4222 }, { name: cluster, containerPort: 6222 }]
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: 'ip'
spec:
  selector: { app: web }
  ports: [{ name: client, port: 4222, targetPort: client }]
  type: LoadBalancer
---
apiVersion: v1
kind: Service
metadata: { name: web-headless }
spec:
  selector: { app: web }
  ports: [{ name: cluster, port: 6222, targetPort: cluster }]
  clusterIP: None
  publishNotReadyAddresses: true
