scenario: an untagged image gets the new tag, and a pull secret with a similar name is left unchanged
source: https://github.com/Azure/k8s-deploy/issues/26
base: [deployment]
with:
  deployment: ""
  manifest: ./manifests.yaml
  image: cr.example.com/acme-ci:web-dev-20200305-3f2a9c1
files:
  manifests.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          imagePullSecrets: [{ name: acme-ci-container-registry }]
          containers: [{ name: web, image: cr.example.com/acme-ci, ports: [{ name: http, containerPort: 8080 }] }]
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: web }
    spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
    ---
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: { name: web }
    spec:
      ingressClassName: nginx
      rules:
        - host: shop.example
          http:
            paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
kind: Deployment
spec:
  template:
    spec:
      imagePullSecrets: [{ name: acme-ci-container-registry }]
      containers:
        - name: web
          image: cr.example.com/acme-ci:web-dev-20200304-9b1c2d3
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Secret
metadata: { name: acme-ci-container-registry }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }]
