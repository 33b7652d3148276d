scenario: the folder of a chart, as helm upgrade was given it, is told to be rendered first
source: https://github.com/koslib/helm-eks-action/issues/41
with:
  manifest: ./helm/api-gateway
  deployment: api-gateway
  image: 123456789012.dkr.ecr.us-east-2.amazonaws.com/api-gateway-sandbox:3f2a9c1d7e5b4a6c8d0e1f2a3b4c5d6e7f809a1b
files:
  helm/api-gateway/Chart.yaml: |
    apiVersion: v2
    name: api-gateway
    version: 0.1.0
  helm/api-gateway/values.yaml: |
    replicaCount: 1
  helm/api-gateway/templates/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: {{ .Release.Name }}
ends: rejected invalid-config
shows:
  - helm template
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api-gateway }
spec:
  replicas: 2
  selector: { matchLabels: { app: api-gateway } }
  template:
    metadata: { labels: { app: api-gateway } }
    spec:
      containers:
        - name: api-gateway
          image: ghcr.io/acme/api-gateway:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: api-gateway }
spec: { selector: { app: api-gateway }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: api-gateway }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: api-gateway, port: 80 }] }] }
