scenario: a bad tag is matched to the container that is pinned by digest, and is rolled back
source: https://github.com/fluxcd/flux/issues/3080
base: [deployment, service, httproute, auto-metrics]
with:
  image: quay.io/acme/web:2-bad50
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: quay.io/acme/web@sha256:0d150d150d150d150d150d150d150d150d150d150d150d150d150d150d150d15
          ports: [{ name: http, containerPort: 8080 }]
        - { name: proxy, image: "registry.example/proxy:7" }
