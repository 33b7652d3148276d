scenario: the image of Django goes to its container, beside the nginx that serves its files
source: https://github.com/DefectDojo/django-DefectDojo/pull/11859
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/django:2
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      volumes: [{ name: run, emptyDir: {} }]
      containers:
        - { name: uwsgi, image: "ghcr.io/acme/django:1", volumeMounts: [{ name: run, mountPath: /run/defectdojo }] }
        - { name: nginx, image: "ghcr.io/acme/nginx:1", ports: [{ name: http, containerPort: 8080 }], volumeMounts: [{ name: run, mountPath: /run/defectdojo }] }
