scenario: the only pod may be missing during its update while a pod of the canary serves behind the same Service
source: stefanprodan/podinfo and aws-containers/retail-store-sample-app (ui), default values
with:
  image: registry.example/web:2
  deployment: web
  route: replicas
users: service/web
ends: promoted completed
hides: [could leave none]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 1 } }
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: registry.example/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
