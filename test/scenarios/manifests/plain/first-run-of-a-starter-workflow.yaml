scenario: a starter workflow's first run creates the Deployment behind a LoadBalancer Service that has no pods yet
source: actions/starter-workflows, deployments/ibm.yml
base: [service, auto-metrics]
with:
  deployment: web
  namespace: shop
  manifest: k8s/app.yaml
  route: replicas
  prometheus: '{{store}}'
ends: promoted completed
files:
  k8s/app.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
      creationTimestamp: null
    spec:
      replicas: 1
      strategy: {}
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
            image: registry.example/web:2
            resources: {}
    status: {}
---
kind: Service
spec:
  ports:
  - {name: 80-8080, port: 80, targetPort: 8080}
  type: LoadBalancer
