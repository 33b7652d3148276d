scenario: a Service with three ports for one container port, plus a metrics Service, is promoted behind ingress-nginx
source: argoproj/argo-cd, manifests/base/server/argocd-server-service.yaml
base: [auto-metrics]
with:
  image: quay.io/argoproj/argocd:v3.0.1
  deployment: argocd-server
users: ingress/argocd-server
ends: promoted completed
rules: [preset-auto-selected, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: argocd-server }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: argocd-server } }
  template:
    metadata: { labels: { app.kubernetes.io/name: argocd-server } }
    spec:
      containers:
        - name: argocd-server
          image: "quay.io/argoproj/argocd:v3.0.0"
          ports: [{ containerPort: 8080 }, { containerPort: 8083 }]
---
apiVersion: v1
kind: Service
metadata: { name: argocd-server }
spec: { selector: { app.kubernetes.io/name: argocd-server }, ports: [{ name: http, port: 80, targetPort: 8080 }, { name: http2, appProtocol: kubernetes.io/h2c, port: 8008, targetPort: 8080 }, { name: https, port: 443, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: argocd-server-metrics }
spec: { selector: { app.kubernetes.io/name: argocd-server }, ports: [{ name: metrics, port: 8083 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: argocd-server, annotations: { nginx.ingress.kubernetes.io/backend-protocol: HTTPS } }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: argocd-server, port: { name: https } } } }] }
