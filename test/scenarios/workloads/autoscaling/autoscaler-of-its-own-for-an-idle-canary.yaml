scenario: a `canary-deployment` with its own HPA is rejected, and the error names it
source: https://github.com/fluxcd/flagger/issues/851
base: [deployment]
with:
  canary-deployment: web-next
users: httproute/web
ends: rejected autoscaler
rules: [autoscaler-on-canary]
shows: [web-next]
---
kind: Deployment
spec:
  replicas: 4
  template:
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [ { name: http, containerPort: 8080 } ]
          resources: { requests: { cpu: 100m } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-next }
spec:
  replicas: 0
  selector: { matchLabels: { app: web-next } }
  template:
    metadata: { labels: { app: web-next } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [ { name: http, containerPort: 8080 } ]
          resources: { requests: { cpu: 100m } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [ { name: web } ], rules: [ { backendRefs: [ { name: web, port: 80 } ] } ] }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 4
  maxReplicas: 8
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web-next }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web-next }
  minReplicas: 1
  maxReplicas: 2
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
