scenario: "a Service with `publishNotReadyAddresses` is promoted with `route: replicas` and gets a warning"
source: https://github.com/OffchainLabs/community-helm-charts/pull/41
base: [deployment, service]
with:
  route: replicas
ends: promoted completed
rules: [replicas-not-ready-addresses]
shows: ['publishNotReadyAddresses']
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
kind: Service
spec:
  publishNotReadyAddresses: true
