scenario: a kubeconfig that a step has written as the provider prints it, in base64 below a heading, is read, and told what it lacks
source: https://github.com/linode/linode-cli/issues/247
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: '{{workspace}}/lke.yaml'
files:
  lke.yaml: |
    kubeconfig
    YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNsdXN0ZXJzOgogIC0gbmFtZTogcHJvZAogICAgY2x1c3RlcjogeyBzZXJ2ZXI6ICIiLCBpbnNlY3VyZS1za2lwLXRscy12ZXJpZnk6IHRydWUgfQp1c2VyczoKICAtIG5hbWU6IGNpCiAgICB1c2VyOiB7IHRva2VuOiAidDBwczNjcmV0IiB9CmNvbnRleHRzOgogIC0gbmFtZTogcHJvZAogICAgY29udGV4dDogeyBjbHVzdGVyOiBwcm9kLCB1c2VyOiBjaSwgbmFtZXNwYWNlOiBzaG9wIH0KY3VycmVudC1jb250ZXh0OiBwcm9kCg==
users: httproute/web
ends: rejected cluster-unreachable
shows: ['context "prod" has no server']
hides: ["YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNs"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
