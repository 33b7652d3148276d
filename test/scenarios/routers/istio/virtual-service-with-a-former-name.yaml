scenario: a VirtualService that routes to a missing Service is rejected, and the error shows that name
source: Azure-Samples/ai-policy-engine, k8s
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: virtualservice/web-api
ends: rejected route-not-found
rules: [route-no-stable-backend]
shows: [web-api]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {containerPort: 8080}
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          initialDelaySeconds: 5
        envFrom:
        - configMapRef: {name: web}
        - secretRef: {name: web}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web-api}
spec:
  hosts: [shop.example]
  gateways: [web, mesh]
  http:
  - match:
    - uri: {prefix: /health}
    - uri: {prefix: /alive}
    route:
    - destination:
        host: web-api
        port: {number: 80}
    retries: {attempts: 0}
  - match:
    - uri: {prefix: /api}
    route:
    - destination:
        host: web-api
        port: {number: 80}
  - match:
    - uri: {prefix: /}
    route:
    - destination:
        host: web-api
        port: {number: 80}
