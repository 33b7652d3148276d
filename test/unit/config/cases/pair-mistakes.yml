bare: true
inputs:
  deployment: myapp-primary
  canary-deployment: myapp-primary
  metrics: |
    - name: errors
      query: sum(up)
      max: 1
  prometheus: https://prometheus.example
  manifest: k8s/myapp.yaml
workspace:
  k8s/myapp.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: myapp-primary
    spec:
      selector:
        matchLabels:
          app: myapp
      template:
        metadata:
          labels: {app: myapp}
        spec:
          containers:
            - name: app
              image: registry.example/myapp:2
