scenario: a port that is still the variable of a script is refused as a placeholder
source: https://github.com/inclusionAI/Avernet/pull/1558
with:
  manifest: k8s/web.yaml
  deployment: web
  metrics: |
    - preset: auto
  image: ghcr.io/acme/web:2
files:
  k8s/web.yaml: |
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
              image: ${IMAGE}
              ports:
                - name: http
                  containerPort: ${PORT}
              readinessProbe:
                httpGet:
                  path: ${PROBE_PATH}
                  port: ${PORT}
users: httproute/web
ends: rejected invalid-config
shows: ["${PORT}"]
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
