scenario: a manifest whose Service has an empty `labels` key is promoted without a warning about it
source: https://github.com/nginx/kubernetes-ingress/issues/885
with:
  manifest: ngtest.yaml
  route: replicas
files:
  ngtest.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: ngtest }
    spec:
      replicas: 1
      selector: { matchLabels: { app: ngtest } }
      template:
        metadata: { labels: { app: ngtest } }
        spec:
          imagePullSecrets: [{ name: registry }]
          containers:
            - name: ngtest
              image: "nginx:1.27"
              ports: [{ containerPort: 80 }]
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: ngtest, labels: null }
    spec: { selector: { app: ngtest }, ports: [{ name: http, port: 80, targetPort: 80, protocol: TCP }] }
users: service/ngtest
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ngtest }
spec:
  replicas: 1
  selector: { matchLabels: { app: ngtest } }
  template:
    metadata: { labels: { app: ngtest } }
    spec:
      imagePullSecrets: [{ name: registry }]
      containers:
        - name: ngtest
          image: "nginx:latest"
          ports: [{ containerPort: 80 }]
---
apiVersion: v1
kind: Service
metadata: { name: ngtest, labels: null }
spec: { selector: { app: ngtest }, ports: [{ name: http, port: 80, targetPort: 80, protocol: TCP }] }
---
apiVersion: v1
kind: Secret
metadata: { name: registry }
