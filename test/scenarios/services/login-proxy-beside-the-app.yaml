scenario: an app whose Service targets an oauth2-proxy sidecar is promoted
source: https://github.com/oauth2-proxy/oauth2-proxy/issues/1436
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ containerPort: 3000 }] }
        - { name: oauth2-proxy, image: "quay.io/oauth2-proxy/oauth2-proxy:v7.9.0", args: ["--upstream=http://127.0.0.1:3000"], ports: [{ name: http, containerPort: 4180 }] }
