scenario: a JVM whose startup probe allows ten minutes is promoted
source: a Java service whose startup probe leaves it ten minutes
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  progressDeadlineSeconds: 1200
  template:
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }], startupProbe: { httpGet: { path: /actuator/health, port: http }, periodSeconds: 10, failureThreshold: 60 } }
