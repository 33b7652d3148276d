scenario: a Deployment with `keel.sh/policy` is promoted, and the risk that Keel bypasses the canary is reported
source: https://github.com/stakater/Reloader/issues/870
base: [deployment, service, httproute]
ends: promoted completed
rules: [keel-policy]
shows: [keel.sh/policy]
---
kind: Deployment
metadata:
  annotations:
    keel.sh/policy: 'force'
    keel.sh/trigger: 'poll'
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
