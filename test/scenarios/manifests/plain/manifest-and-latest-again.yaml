scenario: an unchanged manifest with `image` set to `latest` again is compared by digest and ends as unchanged
source: https://github.com/Azure/k8s-deploy/issues/314
with:
  manifest: k8s/deployment.yaml
  image: acme.azurecr.io/my-app:latest
files:
  k8s/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: my-app }
    spec:
      replicas: 2
      selector: { matchLabels: { app: my-app } }
      template:
        metadata: { labels: { app: my-app } }
        spec:
          containers:
            - name: my-app
              image: "acme.azurecr.io/my-app:latest"
              ports: [{ name: http, containerPort: 8080 }]
              imagePullPolicy: Always
users: ingress/my-app
ends: unchanged already-running
shows: [latest, 'sha256:']
hides: [image-mutable-tag]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: my-app }
spec:
  replicas: 2
  selector: { matchLabels: { app: my-app } }
  template:
    metadata: { labels: { app: my-app } }
    spec:
      containers:
        - name: my-app
          image: "acme.azurecr.io/my-app:latest"
          ports: [{ name: http, containerPort: 8080 }]
          imagePullPolicy: Always
---
apiVersion: v1
kind: Service
metadata: { name: my-app }
spec: { selector: { app: my-app }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: my-app, annotations: { cert-manager.io/cluster-issuer: letsencrypt } }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: my-app, port: { number: 80 } } } }] }
