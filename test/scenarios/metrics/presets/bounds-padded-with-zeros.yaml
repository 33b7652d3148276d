scenario: a bound is found among buckets that Lua in nginx writes with zeros on both sides
source: https://github.com/knyar/nginx-lua-prometheus/issues/9
with:
  image: ghcr.io/acme/web:2-slow
  deployment: web
  metrics: |
    - name: latency
      histogram: nginx_http_request_duration_seconds_bucket{pod=~"{{pods}}"}
      bound: 0.1
      unit: s
relabel:
  - { source_labels: [__name__], regex: '(http_.*)', target_label: __name__, replacement: 'nginx_$1' }
  - { source_labels: [le], regex: '(\d+)', target_label: le, replacement: '$1.0' }
  - { source_labels: [le], regex: '(\d\..*)', target_label: le, replacement: '0$1' }
  - { source_labels: [le], regex: '(.*\.\d)', target_label: le, replacement: '$1x' }
  - { source_labels: [le], regex: '(.*\.\d\d|.*x)', target_label: le, replacement: '$1x' }
  - { source_labels: [le], regex: '(.*)xx', target_label: le, replacement: '$100' }
  - { source_labels: [le], regex: '(.*)x', target_label: le, replacement: '$10' }
  - { regex: 'code', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
