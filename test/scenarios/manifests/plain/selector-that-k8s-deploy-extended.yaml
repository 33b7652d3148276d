scenario: a manifest without the label that k8s-deploy has put into the selector is refused with that label
source: Azure/k8s-deploy, src/strategyHelpers/canary/canaryHelper.ts
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  metrics: |
    - preset: auto
  route: replicas
  manifest: k8s/app.yaml
users: service/web
ends: rejected invalid-config
shows:
- workflow/version
files:
  k8s/app.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
          - name: web
            image: registry.example/web
            ports:
            - containerPort: 8080
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web, workflow/version: stable}
  template:
    metadata:
      labels: {app: web, workflow/version: stable}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: 8080}
  type: LoadBalancer
