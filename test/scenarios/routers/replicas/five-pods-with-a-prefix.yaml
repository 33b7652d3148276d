scenario: "the default weights are rejected for five pods with `route: replicas`, and the error suggests weights that fit"
source: 13Dev-07/EmailV, k8s/production/kustomization.yaml
with:
  image: ghcr.io/acme/web:2
  deployment: prod-web
  route: replicas
  weights: 5, 10, 20, 50, 80
ends: rejected route-unsupported
rules: [replicas-rounding, image-stable-mutable-tag, weights-merged]
shows: [weights, "allow: rounding"]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: prod-web-7h2k9b5m4c}
data: {MODE: live}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: prod-web}
spec:
  replicas: 5
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
      annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '8000', prometheus.io/path: /metrics}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:latest
        ports:
        - {containerPort: 8000}
      volumes:
      - name: config
        configMap: {name: prod-web-7h2k9b5m4c}
---
apiVersion: v1
kind: Service
metadata:
  name: prod-web
  labels: {app: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8000}
