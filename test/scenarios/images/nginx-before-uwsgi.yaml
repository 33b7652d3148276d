scenario: the image of Django goes to its container, beside the nginx that serves its files
source: https://github.com/DefectDojo/django-DefectDojo/pull/11859
with:
  image: ghcr.io/acme/django:2
  deployment: web
users: httproute/web
ends: promoted completed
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
      volumes: [{ name: run, emptyDir: {} }]
      containers:
        - { name: uwsgi, image: "ghcr.io/acme/django:1", volumeMounts: [{ name: run, mountPath: /run/defectdojo }] }
        - { name: nginx, image: "ghcr.io/acme/nginx:1", ports: [{ name: http, containerPort: 8080 }], volumeMounts: [{ name: run, mountPath: /run/defectdojo }] }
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
