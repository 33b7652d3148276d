scenario: the second of two Services on an Ingress without a host, with annotations under three prefixes, is promoted
source: https://github.com/nginx/kubernetes-ingress/issues/304
with:
  image: ghcr.io/acme/two:2
  deployment: two
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: one }
spec:
  replicas: 2
  selector: { matchLabels: { app: one } }
  template:
    metadata: { labels: { app: one } }
    spec:
      containers: [{ name: one, image: ghcr.io/acme/one:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: one }
spec: { selector: { app: one }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: two }
spec:
  replicas: 2
  selector: { matchLabels: { app: two } }
  template:
    metadata: { labels: { app: two } }
    spec:
      containers: [{ name: two, image: ghcr.io/acme/two:1, ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: two }
spec: { selector: { app: two }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: my-ingress
  annotations:
    kubernetes.io/ingress.class: nginx
    kubernetes.io/ingress.allow-http: "true"
    nginx.ingress.kubernetes.io/ssl-redirect: "false"
    ingress.kubernetes.io/rewrite-target: /
    nginx.ingress.kubernetes.io/enable-cors: "true"
    nginx.ingress.kubernetes.io/cors-allow-methods: PUT, GET, POST, OPTIONS
spec:
  rules:
    - http:
        paths:
          - path: /
            pathType: ImplementationSpecific
            backend: { service: { name: one, port: { number: 80 } } }
          - path: /two
            pathType: ImplementationSpecific
            backend: { service: { name: two, port: { number: 80 } } }
