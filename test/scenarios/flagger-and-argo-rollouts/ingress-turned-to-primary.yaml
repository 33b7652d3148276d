scenario: an Ingress that points to Flagger's primary Service is rejected, and the error names that backend
source: https://github.com/fluxcd/flagger/issues/208
with:
  image: ghcr.io/acme/myapp:2
  deployment: myapp
  route: nginx/myapp
ends: rejected route-not-found
rules: [route-no-stable-backend, router-end-of-life]
shows: [myapp-primary]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: myapp }
spec:
  replicas: 2
  selector: { matchLabels: { app: myapp } }
  template:
    metadata: { labels: { app: myapp } }
    spec:
      containers:
        - name: myapp
          image: "ghcr.io/acme/myapp:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: myapp }
spec: { selector: { app: myapp }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: myapp }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: myapp-primary, port: { number: 80 } } } }] }
