scenario: "a hosted store is asked with the number of its instance and a token"
source: https://github.com/argoproj/argo-rollouts/issues/2500
with:
  image: registry.example/web:2
  deployment: web
  prometheus: "{{store}}"
  prometheus-headers: |
    481516:glc_bWFkZSB1cCBmb3IgdGhlIHNhbmRib3gsIHJlYWRzIG9ubHk=
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
login: "Basic NDgxNTE2OmdsY19iV0ZrWlNCMWNDQm1iM0lnZEdobElITmhibVJpYjNnc0lISmxZV1J6SUc5dWJIaz0="
hides: ["glc_bWFkZSB1cCBmb3IgdGhlIHNhbmRib3gsIHJlYWRzIG9ubHk=", "NDgxNTE2OmdsY19iV0ZrWlNCMWNDQm1iM0lnZEdobElITmhibVJpYjNnc0lISmxZV1J6SUc5dWJIaz0="]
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
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
