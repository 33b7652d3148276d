scenario: an Ingress of class kong is refused with the HTTPRoute that Kong splits by
source: https://github.com/argoproj/argo-rollouts/issues/782
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected route-not-found
shows: ['class kong', 'HTTPRoute']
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
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { konghq.com/strip-path: "true" } }
spec:
  ingressClassName: kong
  rules: [{ host: shop.example, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }]
