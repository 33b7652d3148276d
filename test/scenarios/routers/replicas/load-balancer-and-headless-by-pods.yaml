scenario: "pods behind an AWS load balancer, with a headless Service for peer discovery, are promoted with `route: replicas`"
source: https://github.com/bitnami/charts/issues/30392
base: [deployment, service]
with:
  route: replicas
  weights: 25, 50
ends: promoted completed
---
kind: Deployment
spec:
  replicas: 3
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: client, containerPort: 4222 }, { name: cluster, containerPort: 6222 }]
---
kind: Service
metadata:
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: 'ip'
spec:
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
