scenario: a share of errors by the name of the Ingress counts both versions together, and is refused
source: https://github.com/kubernetes/ingress-nginx/issues/7976
with:
  image: registry.example/web:2-bad50
  deployment: web
  route: nginx/web
  metrics: |
    - name: errors
      requests: nginx_ingress_controller_requests{ingress="{{route}}"}
      failures: nginx_ingress_controller_requests{ingress="{{route}}", status=~"5.."}
users: ingress/web
ends: rejected invalid-config
relabel:
- source_labels:
  - __name__
  regex: http_request_duration_.*
  action: drop
- source_labels:
  - __name__
  regex: http_requests_total
  target_label: __name__
  replacement: nginx_ingress_controller_requests
- source_labels:
  - pod
  regex: web-canary-.*
  target_label: canary
  replacement: shop-web-canary-80
- source_labels:
  - pod
  regex: .*-([^-]+)
  target_label: controller_pod
  replacement: controller-$1
- source_labels:
  - controller_pod
  regex: (.*)
  target_label: pod
  replacement: $1
- target_label: ingress
  replacement: web
- target_label: exported_namespace
  replacement: shop
- target_label: exported_service
  replacement: web
- target_label: namespace
  replacement: ingress-nginx
- target_label: service
  replacement: ingress-nginx-controller-metrics
- target_label: controller_class
  replacement: k8s.io/ingress-nginx
- regex: code|app|version|pod_template_hash|kubernetes_.*
  action: labeldrop
shows:
- errors
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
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
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
