scenario: a bad version of a proxy is rolled back behind an Ingress with a named port and long timeouts
source: https://github.com/fluxcd/flagger/issues/706
base: [deployment, service, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: ingress/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, router-end-of-life]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports:
            - { name: proxy, containerPort: 8000 }
            - { name: proxy-tls, containerPort: 8443 }
            - { name: status, containerPort: 8100 }
---
kind: Service
spec:
  ports:
    - { name: edge-proxy, port: 80, targetPort: 8000 }
    - { name: edge-proxy-tls, port: 443, targetPort: 8443 }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    kubernetes.io/ingress.class: nginx
    nginx.ingress.kubernetes.io/proxy-body-size: 15m
    nginx.ingress.kubernetes.io/client-body-buffer-size: 15m
    nginx.ingress.kubernetes.io/proxy-read-timeout: "300"
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { name: edge-proxy } } } }
