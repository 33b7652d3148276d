scenario: a Helm release with a long Ingress name and no metrics loses no requests while the canary starts
source: https://github.com/fluxcd/flagger/issues/1026
with:
  image: acme.azurecr.io/connector:2
  deployment: connector
  route: nginx/acceptance-ingress-connector
  ready-timeout: 600s
users: ingress/acceptance-ingress-connector
ends: promoted completed
rules: [helm-managed, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: connector
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: connector, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 2
  minReadySeconds: 5
  strategy: { rollingUpdate: { maxUnavailable: 0 } }
  selector: { matchLabels: { app.kubernetes.io/name: connector, app.kubernetes.io/instance: connector } }
  template:
    metadata: { labels: { app.kubernetes.io/name: connector, app.kubernetes.io/instance: connector } }
    spec:
      containers:
        - name: connector
          image: acme.azurecr.io/connector:1
          ports: [{ name: http, containerPort: 80 }]
          readinessProbe: { httpGet: { path: /health, port: 80 }, initialDelaySeconds: 5 }
          lifecycle: { preStop: { exec: { command: [sleep, "15"] } } }
---
apiVersion: v1
kind: Service
metadata: { name: connector }
spec:
  selector: { app.kubernetes.io/name: connector, app.kubernetes.io/instance: connector }
  ports: [{ name: http, port: 80, targetPort: 80 }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: acceptance-ingress-connector }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: connector, port: { number: 80 } } } }]
