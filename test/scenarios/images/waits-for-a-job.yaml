scenario: a Deployment with an init container that waits for a migration Job is promoted
source: https://github.com/openfga/helm-charts/pull/99
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      serviceAccountName: web
      initContainers: [{ name: wait, image: "ghcr.io/groundnuty/k8s-wait-for:v2.0", args: [job, web-migrate-1] }]
---
apiVersion: batch/v1
kind: Job
metadata: { name: web-migrate-1 }
spec: { template: { spec: { restartPolicy: Never, containers: [{ name: migrate, image: "ghcr.io/acme/web:1", args: [migrate] }] } } }
