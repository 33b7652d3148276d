scenario: a `List` with the Deployment and its Service is accepted as a manifest
source: kubectl get deployment,service -o yaml
base: [deployment, service, httproute]
with:
  manifest: backup.yaml
files:
  backup.yaml: |
    apiVersion: v1
    items:
    - apiVersion: apps/v1
      kind: Deployment
      metadata:
        annotations:
          deployment.kubernetes.io/revision: "7"
        name: web
        namespace: shop
        resourceVersion: "4711"
        uid: 0b0d4f0e-3c2f-4f55-9d0c-7f6f0a3a0f11
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            containers:
            - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
    - apiVersion: v1
      kind: Service
      metadata: { name: web, namespace: shop }
      spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
    kind: List
    metadata:
      resourceVersion: ""
users: httproute/web
ends: promoted completed
rules: [manifest-unreleased-fields]
