scenario: a `canary-deployment` whose container is named differently from stable's is rejected, and the error gives the name
source: gruntwork-io/helm-kubernetes-services (k8s-service), canary.enabled
base: [deployment-own-registry]
with:
  route: replicas
  canary-deployment: web-canary
  weights: '25'
users: service/web
ends: rejected invalid-config
rules: [pair-container-missing, pair-template-differs]
shows: ['"web"']
---
kind: Deployment
spec:
  replicas: 3
  selector: { matchLabels: { track: main } }
  template:
    metadata: { labels: { track: main } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-canary }
spec:
  replicas: 1
  selector: { matchLabels: { app: web, track: canary } }
  template:
    metadata: { labels: { app: web, track: canary } }
    spec:
      containers:
        - name: web-canary
          image: registry.example/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
