scenario: a Django image goes to the uWSGI container, not to the nginx container in the same pod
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
