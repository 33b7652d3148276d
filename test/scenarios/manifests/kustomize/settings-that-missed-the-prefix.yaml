scenario: a ConfigMap reference that Kustomize did not prefix is rejected, and the error suggests the existing name
source: https://github.com/kubernetes-sigs/kustomize/issues/924
base: [deployment, service, httproute, auto-metrics]
with:
  image: ""
  manifest: k8s/web.yaml
files:
  k8s/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports: [{ name: http, containerPort: 8080 }]
              env:
                - name: GREETING
                  valueFrom: { configMapKeyRef: { name: texts, key: greeting } }
users: httproute/web
ends: rejected invalid-config
rules: [reference-missing, preset-auto-selected]
shows: [texts, prod-texts]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: prod-texts }
data: { greeting: hello }
