scenario: the capitals of a starter workflow, which kustomize edit has not replaced in the image, are refused
source: google-github-actions/setup-gcloud, example-workflows/gke/deployment.yml
with:
  deployment: web
  namespace: shop
  metrics: |
    - preset: auto
  route: replicas
  manifest: k8s/app.yaml
users: service/web
ends: rejected invalid-config
shows:
- PROJECT_ID
files:
  k8s/app.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      minReadySeconds: 5
      strategy:
        rollingUpdate:
          maxSurge: 1
          maxUnavailable: 1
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
            image: registry.example/PROJECT_ID/IMAGE:TAG
            ports:
            - containerPort: 8080
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  minReadySeconds: 5
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 1}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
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
