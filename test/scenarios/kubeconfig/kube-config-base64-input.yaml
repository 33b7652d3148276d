scenario: the input in which another action takes the kubeconfig is told its name here, and is not shown
source: https://github.com/Vasio-NL/custom-k8s-deploy-action (README.md)
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kube-config-base64: "YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCg=="
ends: rejected invalid-config
shows: ["`kubeconfig` takes"]
hides: ["YXBpVmVyc2lvbjog"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
