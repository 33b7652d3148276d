scenario: a Deployment that selects by custom labels with numeric and boolean-like values is promoted
source: https://github.com/fluxcd/flagger/issues/809
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
rules: [preset-auto-selected, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { acme.example/unit: "4711", acme.example/serves: "true" } }
  template:
    metadata:
      labels: { acme.example/unit: "4711", acme.example/serves: "true", app: shop }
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
  selector: { acme.example/unit: "4711", acme.example/serves: "true" }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: web.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
