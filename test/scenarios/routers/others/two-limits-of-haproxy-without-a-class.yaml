scenario: two Ingresses without a class, with the limits of HAProxy, are told the split by pods
source: https://github.com/jcmoraisjr/haproxy-ingress/issues/426
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected route-not-found
shows:
  - "route: replicas"
  - ingress-global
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
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: ingress-global
  annotations: { ingress.kubernetes.io/limit-connections: "5", ingress.kubernetes.io/limit-rps: "15" }
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - path: /
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { name: http } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: ingress-login
  annotations: { ingress.kubernetes.io/limit-connections: "2", ingress.kubernetes.io/limit-rps: "2" }
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - path: /login
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { name: http } } }
