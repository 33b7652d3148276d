scenario: a bad version is rolled back behind a VirtualService whose `hosts` does not include the Service
source: BharatDasa/devops-platform, k8s
base: [deployment, service-numeric-target, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: virtualservice/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {containerPort: 8080}
        resources:
          requests: {cpu: 100m, memory: 128Mi}
          limits: {cpu: 500m, memory: 256Mi}
---
kind: Service
metadata:
  labels: {app: web}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web-hpa}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 6
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app: web}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - {port: http, interval: 15s}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [hello, hello.hello.svc.cluster.local, shop.example]
  gateways: [istio-system/public]
  http:
  - route:
    - destination:
        host: web
        port: {number: 80}
