scenario: "a manifest with `strategy: Recreate` gets no advice to apply it, because the next release would be rejected"
source: bjw-s-labs/helm-charts (app-template), default values, after the patch that the refusal names
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: ""
  deployment: ""
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      strategy: { type: Recreate }
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers:
            - name: web
              image: registry.example/web:2
              ports: [{ name: http, containerPort: 8080 }]
users: httproute/web
ends: promoted completed
rules: [manifest-unreleased-fields]
shows: [Recreate]
hides: [Apply them in your own deploy step]
