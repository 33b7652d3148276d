scenario: "`docker.io/library/nginx` matches the container that runs `nginx`"
source: https://github.com/GoogleContainerTools/skaffold/issues/637
base: [deployment, service, httproute]
with:
  image: docker.io/library/nginx:1.29
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: php, image: "php:8-fpm" }, { name: proxy, image: "nginx:1.28", ports: [{ name: http, containerPort: 8080 }] }]
