scenario: an image that waits for envsubst is filled in, and the variables of a script are no placeholders
source: https://github.com/Azure/azure-dev/issues/1649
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
              image: ${SERVICE_WEB_IMAGE}
              ports: [{ name: http, containerPort: 8080 }]
              command: [/bin/sh, -c]
              args:
                - |
                  for f in /app/*.tmpl; do cp "$f" "${f%.tmpl}"; done
                  exec serve --workers "${WORKERS:-2}" --host "${HOSTNAME}"
users: httproute/web
ends: promoted completed
hides: ["WORKERS", "HOSTNAME", "placeholder"]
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
          command: [/bin/sh, -c]
          args:
            - |
              for f in /app/*.tmpl; do cp "$f" "${f%.tmpl}"; done
              exec serve --workers "${WORKERS:-2}" --host "${HOSTNAME}"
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
