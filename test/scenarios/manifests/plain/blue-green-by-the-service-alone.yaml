scenario: a blue-green release with only a Service switches the Service's selector
source: https://github.com/Azure/k8s-deploy/pull/283
with:
  manifest: nginx.yaml
  image: nginx:1.27
  strategy: blue-green
  weights: ""
  keep-stable: 3s
files:
  nginx.yaml: |
    apiVersion: v1
    kind: Service
    metadata: { name: nginx-service }
    spec: { selector: { app: nginx }, ports: [{ protocol: TCP, port: 80, targetPort: 80 }] }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: nginx-deployment }
    spec:
      replicas: 1
      selector: { matchLabels: { app: nginx } }
      template:
        metadata: { labels: { app: nginx } }
        spec:
          containers:
            - name: nginx
              image: "nginx"
              ports: [{ containerPort: 80 }]
users: service/nginx-service
ends: promoted completed
rules: [selector-chosen]
shows: [nginx-service]
---
apiVersion: v1
kind: Service
metadata: { name: nginx-service }
spec: { selector: { app: nginx }, ports: [{ protocol: TCP, port: 80, targetPort: 80 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: nginx-deployment }
spec:
  replicas: 1
  selector: { matchLabels: { app: nginx } }
  template:
    metadata: { labels: { app: nginx } }
    spec:
      containers:
        - name: nginx
          image: "nginx"
          ports: [{ containerPort: 80 }]
