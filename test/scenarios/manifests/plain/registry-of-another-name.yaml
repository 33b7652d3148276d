scenario: the registry in `image` replaces a different registry in the manifest
source: https://github.com/Azure/k8s-deploy/issues/132
with:
  manifest: deploy/deployment.yaml
  image: shop4711.azurecr.io/demo:860c190
  deployment: demo
files:
  deploy/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: demo, namespace: shop }
    spec:
      selector: { matchLabels: { app: demo } }
      template:
        metadata: { labels: { app: demo } }
        spec: { containers: [{ name: demo, image: mycontainerregistry.azurecr.io/demo, ports: [{ name: http, containerPort: 8080 }] }] }
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: demo }
spec:
  replicas: 2
  selector: { matchLabels: { app: demo } }
  template:
    metadata: { labels: { app: demo } }
    spec:
      containers: [{ name: demo, image: "shop4711.azurecr.io/demo:11aa22b", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: demo }
spec: { selector: { app: demo }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: demo }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: demo, port: 80 }] }] }
