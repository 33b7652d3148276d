scenario: a non-root API whose startup probe waits for its cache to fill is promoted
source: 0xsend/token-supply-api, k8s/base/deployment.yaml
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
rules: [preset-auto-selected, router-end-of-life]
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: v1
kind: Secret
metadata: {name: pull}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 8080}
        envFrom:
        - secretRef: {name: web}
        startupProbe:
          httpGet: {path: /total, port: http}
          periodSeconds: 5
          failureThreshold: 24
        readinessProbe:
          httpGet: {path: /total, port: http}
          periodSeconds: 15
      imagePullSecrets:
      - {name: pull}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile: {type: RuntimeDefault}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web}
spec:
  selector: {app.kubernetes.io/name: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {nginx.ingress.kubernetes.io/ssl-redirect: 'false'}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
