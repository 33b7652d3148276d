scenario: a probe on a port name that the container does not declare is reported, and the plan predicts a rollback
source: https://github.com/PrivateBin/docker-nginx-fpm-alpine/pull/56
base: [deployment, service-numeric-target, httproute, auto-metrics]
with:
  image: ""
  manifest: k8s/web.yaml
  command: plan
users: httproute/web
files:
  k8s/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports:
                - containerPort: 8080
              readinessProbe:
                httpGet:
                  path: /
                  port: http
ends: planned planned
rules: [preset-auto-selected, probe-port-undeclared]
shows: [would be rolled back, "port `http`"]
hides: [passed pre-flight]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ containerPort: 8080 }] }
