scenario: counters that have an address and no pod are refused with the label that is missing
source: https://github.com/oliver006/redis_exporter/pull/344
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
relabel:
  - source_labels:
      - pod
    regex: .*-(.*)
    target_label: instance
    replacement: ip-$1:8080
  - target_label: job
    replacement: kubernetes-service-endpoints
  - regex: pod|kubernetes_pod_name|namespace|pod_template_hash|version
    action: labeldrop
users: httproute/web
ends: rejected metric-not-found
shows:
  - pod
  - label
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
