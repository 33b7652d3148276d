scenario: "a single pod behind a LoadBalancer with no route is rejected, and the error suggests `route: replicas`"
source: BuoyantIO/emojivoto, kustomize/deployment/web.yml
with:
  image: buoyantio/emojivoto-web:v9
  deployment: web
  weights: ""
users: service/web-svc
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas"]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: web }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web-svc } }
  template:
    metadata: { labels: { app: web-svc } }
    spec:
      serviceAccountName: web
      containers:
        - name: web-svc
          image: buoyantio/emojivoto-web:v8
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web-svc }
spec:
  selector: { app: web-svc }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
  type: LoadBalancer
