scenario: annotations of the pods that are a number and a truth are refused with their quotes
source: https://github.com/aws/eks-pod-identity-agent/pull/23
with:
  manifest: k8s/web.yaml
  deployment: web
  metrics: |
    - preset: auto
users: httproute/web
files:
  k8s/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
          annotations:
            prometheus.io/scrape: true
            prometheus.io/port: 8080
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports:
                - name: http
                  containerPort: 8080
ends: rejected invalid-config
shows:
  - prometheus.io/port
  - prometheus.io/scrape
  - quot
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
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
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
