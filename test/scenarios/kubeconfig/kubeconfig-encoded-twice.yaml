scenario: a kubeconfig that was put into base64 twice is read, and told what it lacks
source: https://github.com/robinlieb/terraform-oci-free-tier-kubernetes/pull/21
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: WVhCcFZtVnljMmx2YmpvZ2RqRUthMmx1WkRvZ1EyOXVabWxuQ21Oc2RYTjBaWEp6T2dvZ0lDMGdibUZ0WlRvZ2NISnZaQW9nSUNBZ1kyeDFjM1JsY2pvZ2V5QnpaWEoyWlhJNklDSWlMQ0JwYm5ObFkzVnlaUzF6YTJsd0xYUnNjeTEyWlhKcFpuazZJSFJ5ZFdVZ2ZRcDFjMlZ5Y3pvS0lDQXRJRzVoYldVNklHTnBDaUFnSUNCMWMyVnlPaUI3SUhSdmEyVnVPaUFpZERCd2N6TmpjbVYwSWlCOUNtTnZiblJsZUhSek9nb2dJQzBnYm1GdFpUb2djSEp2WkFvZ0lDQWdZMjl1ZEdWNGREb2dleUJqYkhWemRHVnlPaUJ3Y205a0xDQjFjMlZ5T2lCamFTd2dibUZ0WlhOd1lXTmxPaUJ6YUc5d0lIMEtZM1Z5Y21WdWRDMWpiMjUwWlhoME9pQndjbTlrQ2c9PQ==
users: httproute/web
ends: rejected cluster-unreachable
shows: ['context "prod" has no server']
hides: ["t0ps3cret"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
