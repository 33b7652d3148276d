scenario: a manifest whose `serviceAccountName` lacks the name prefix is rejected, because the ServiceAccount is not found
source: https://github.com/kubernetes-sigs/kustomize/issues/2559
base: [deployment, service, httproute, auto-metrics]
with:
  image: ""
  manifest: k8s/web.yaml
users: httproute/web
files:
  k8s/web.yaml: |
    apiVersion: v1
    kind: ServiceAccount
    metadata:
      name: prod-runner
    ---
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
          serviceAccountName: runner
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports:
                - name: http
                  containerPort: 8080
ends: rejected refused-by-cluster
rules: [api-rejected, manifest-uncompared-objects, preset-auto-selected]
shows: [runner, not found]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: prod-runner }
