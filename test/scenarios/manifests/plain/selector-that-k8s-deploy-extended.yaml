scenario: a manifest without the selector label that k8s-deploy added is rejected, and the error names the label
source: Azure/k8s-deploy, src/strategyHelpers/canary/canaryHelper.ts
base: [deployment-own-registry, service, auto-metrics]
with:
  namespace: shop
  route: replicas
  manifest: k8s/app.yaml
users: service/web
ends: rejected invalid-config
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
rules: [manifest-selector-changed, template-labels-changed]
shows: [workflow/version]
---
kind: Deployment
spec:
  selector:
    matchLabels: { workflow/version: stable }
  template:
    metadata:
      labels: { workflow/version: stable }
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
kind: Service
spec:
  ports:
  - {port: 80, targetPort: 8080}
  type: LoadBalancer
