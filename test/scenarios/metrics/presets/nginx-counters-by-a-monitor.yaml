scenario: "`preset: nginx` is rejected when an old ingress-nginx's relabelled counters cannot separate canary from stable"
source: https://github.com/fluxcd/flagger/issues/382
base: [deployment, service-numeric-target, ingress]
with:
  image: registry.example/web:2-bad50
  route: nginx/web
  interval: 30s
  metrics: |
    - preset: nginx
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
rules: [preset-cannot-separate, router-end-of-life]
shows: ["`method`"]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
kind: Ingress
metadata:
  annotations:
    nginx.ingress.kubernetes.io/server-snippet: |
      proxy_intercept_errors on;
      error_page 500 502 503 @sorry;
      location @sorry { proxy_pass http://errors.example; }
