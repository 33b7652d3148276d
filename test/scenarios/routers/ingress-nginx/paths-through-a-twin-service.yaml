scenario: a path that reaches the same pods through a second Service stays on stable, and its request rate is reported
source: https://github.com/kubernetes/ingress-nginx/issues/4028
base: [deployment-own-registry, service, auto-metrics]
with:
  service: web
  interval: 10s
users: ingress/web
ends: promoted completed
rules: [bypass-service, preset-auto-selected, router-end-of-life]
shows: [web-twin, requests/s bypassed the route and reached stable]
hides: [90 requests/s]
---
apiVersion: v1
kind: Service
metadata: {name: web-twin}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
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
      - path: /hello
        pathType: Prefix
        backend:
          service:
            name: web-twin
            port: {number: 80}
