scenario: separate Ingresses for HTTP and gRPC on two ports are rejected as ambiguous without `route`
source: https://github.com/argoproj/argo-helm/pull/2407
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: rejected ambiguous-route
rules: [route-ambiguous]
shows: [nginx/web-grpc]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: web, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: web
        app.kubernetes.io/instance: shop
        app.kubernetes.io/component: server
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
spec:
  selector: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop }
  ports: [ { name: http, port: 80, targetPort: 8080 }, { name: https, port: 443, targetPort: 8080 } ]
---
apiVersion: v1
kind: Service
metadata: { name: web-metrics }
spec:
  selector: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop }
  ports: [ { name: http-metrics, port: 8083 } ]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 2
  maxReplicas: 5
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [ { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } } ]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web-grpc, annotations: { nginx.ingress.kubernetes.io/backend-protocol: GRPC } }
spec:
  ingressClassName: nginx
  rules:
    - host: grpc.shop.example
      http:
        paths: [ { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 443 } } } } ]
