scenario: a Deployment whose image Keel keeps at the newest tag is told that Keel goes past the steps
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
