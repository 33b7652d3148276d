scenario: an image with the commit after a slash instead of a colon is promoted, with a warning about the missing tag
source: https://github.com/google-github-actions/example-workflows/pull/5
base: [deployment, service, httproute]
with:
  image: europe-docker.pkg.dev/acme/apps/web/9fceb02d0ae598e95dc970b74767f19372d61af8
users: httproute/web
ends: promoted completed
rules: [image-mutable-tag]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - { name: web, image: "europe-docker.pkg.dev/acme/apps/web/e83c5163316f89bfbde7d9ab23ca2e25604af290", ports: [{ name: http, containerPort: 8080 }] }
