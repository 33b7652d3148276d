scenario: a tag with a `v` prefix that the registry lacks is rolled back, and the report shows ImagePullBackOff
source: https://github.com/treflehq/trefle-api/pull/380
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:v2.6.0-missing
users: httproute/web
ends: rolled-back canary-not-ready
rules: [preset-auto-selected]
shows: [v2.6.0-missing, ImagePullBackOff]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:2.5.0
          ports: [{ name: http, containerPort: 8080 }]
