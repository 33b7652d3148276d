scenario: a rendered chart that changes only the version gets no advice to apply its test pod or chart labels
source: helm create, httpRoute.enabled, with a new appVersion
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  image: ""
  deployment: ""
  manifest: web.yaml
files:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web, labels: { helm.sh/chart: web-2.0.0 } }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers:
            - name: web
              image: registry.example/web:2
              ports: [{ name: http, containerPort: 8080 }]
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: web }
    spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] }
    ---
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: { name: web }
    spec:
      parentRefs: [{ name: web }]
      rules: [{ backendRefs: [{ name: web, port: 80 }] }]
    ---
    apiVersion: v1
    kind: Pod
    metadata: { name: web-test, annotations: { helm.sh/hook: test } }
    spec: { restartPolicy: Never, containers: [{ name: test, image: "registry.example/tools:1" }] }
users: httproute/web
ends: promoted completed
hides: [Pod web-test, "metadata.labels[helm.sh/chart]"]
---
kind: Deployment
metadata: { labels: { helm.sh/chart: web-1.0.0 } }
