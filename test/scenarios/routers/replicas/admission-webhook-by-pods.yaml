scenario: "the default weights are rejected for a single-pod webhook with `route: replicas`, and the error suggests 50"
source: cert-manager/cert-manager, deploy/charts/cert-manager/templates/webhook-service.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: ""
  interval: 10s
ends: rejected route-unsupported
rules: [replicas-rounding, helm-managed, weights-merged]
shows: [weights, "50"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: certs, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: certs
      app.kubernetes.io/instance: certs
      app.kubernetes.io/component: webhook
  template:
    metadata:
      labels:
        app.kubernetes.io/name: certs
        app.kubernetes.io/instance: certs
        app.kubernetes.io/component: webhook
        app: webhook
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: https, containerPort: 10250 }, { name: http-metrics, containerPort: 9402 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector:
    app.kubernetes.io/name: certs
    app.kubernetes.io/instance: certs
    app.kubernetes.io/component: webhook
  ports:
    - { name: https, port: 443, targetPort: https }
    - { name: metrics, port: 9402, targetPort: http-metrics }
