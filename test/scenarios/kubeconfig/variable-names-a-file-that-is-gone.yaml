scenario: a KUBECONFIG whose file is not there points to the step that logs in
source: https://github.com/WyriHaximus/github-action-helm3/issues/41
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: ""
env: { KUBECONFIG: "{{workspace}}/_temp/kubeconfig_1634810521" }
ends: rejected cluster-unreachable
shows: ["KUBECONFIG", "the step that logs in"]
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
      containers:
        - name: web
          image: "ghcr.io/acme/web:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: web, port: 80 }] }]
