scenario: an app whose only Ingress has the `canary` annotation is rejected, and the error names the annotation
source: https://github.com/kubernetes/ingress-nginx/issues/11085
base: [deployment-own-registry, service-numeric-target, ingress]
with:
  route: nginx/web
ends: rejected route-unsupported
rules: [nginx-canary-exists, router-end-of-life]
shows: [nginx.ingress.kubernetes.io/canary]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
kind: Ingress
metadata:
  annotations: {nginx.ingress.kubernetes.io/canary: 'true', nginx.ingress.kubernetes.io/canary-by-header: region, nginx.ingress.kubernetes.io/canary-by-header-value: north}
