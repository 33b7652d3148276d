scenario: an ALB action under a custom annotation prefix is rejected, and the error names the annotation
source: https://github.com/argoproj/argo-rollouts/pull/444
base: [deployment, service]
with:
  route: alb/web
ends: rejected route-not-found
rules: [alb-annotation-prefix]
shows: [custom.alb.ingress.kubernetes.io/actions.web]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    custom.alb.ingress.kubernetes.io/target-type: 'ip'
    custom.alb.ingress.kubernetes.io/actions.web: '{"type":"forward","forwardConfig":{"targetGroups":[{"serviceName":"web","servicePort":"80","weight":100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { name: use-annotation } } } }
