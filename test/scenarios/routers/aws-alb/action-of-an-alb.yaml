scenario: "`command: plan` discovers an ALB Ingress whose action forwards to the Service"
source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/issues/2583
base: [deployment, service]
with:
  command: plan
ends: planned planned
shows: ['Ingress shop/web']
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    alb.ingress.kubernetes.io/scheme: internet-facing
    alb.ingress.kubernetes.io/target-type: ip
    alb.ingress.kubernetes.io/healthcheck-path: /livez
    alb.ingress.kubernetes.io/actions.web: '{"type":"forward","forwardConfig":{"targetGroups":[{"serviceName":"web","servicePort":"80"}]}}'
spec:
  ingressClassName: alb
  rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { name: use-annotation } } } }] } }]
