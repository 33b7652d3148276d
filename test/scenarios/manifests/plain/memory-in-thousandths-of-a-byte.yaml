scenario: a memory limit in millibytes is reported, and the plan predicts a rollback and suggests `512Mi`
source: https://github.com/RHEnVision/provisioning-backend/pull/580
base: [deployment, service, httproute, auto-metrics]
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
                - name: http
                  containerPort: 8080
              resources:
                limits:
                  cpu: 500m
                  memory: 512m
ends: planned planned
rules: [container-memory-unit, preset-auto-selected]
shows: [would be rolled back, 512Mi]
hides: [passed pre-flight]
