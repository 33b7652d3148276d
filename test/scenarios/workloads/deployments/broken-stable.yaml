scenario: a release over a crashing stable is rejected, and the error suggests `skip-analysis` for the fix
source: https://github.com/fluxcd/flagger/issues/639
base: [deployment, service, httproute]
ends: rejected stable-not-healthy
rules: [stable-not-ready]
shows: ["`skip-analysis`"]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1-crash", ports: [{ name: http, containerPort: 8080 }] }]
