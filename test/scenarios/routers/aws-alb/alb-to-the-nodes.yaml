scenario: an ALB Ingress with the default target type `instance` is rejected, and the error suggests `ip`
source: https://github.com/aws/eks-charts/issues/702
base: [deployment, service]
ends: rejected route-unsupported
rules: [alb-target-type]
shows: [target-type, ip]
---
kind: Service
spec:
  type: NodePort
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    alb.ingress.kubernetes.io/scheme: internet-facing
    alb.ingress.kubernetes.io/actions.web: '{"type":"forward","forwardConfig":{"targetGroups":[{"serviceName":"web","servicePort":"80","weight":100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { name: use-annotation } } } }
