scenario: a release through an ALB Ingress with two actions for the Service, by header and by method, is promoted
source: https://github.com/argoproj/argo-rollouts/issues/2998
base: [deployment-own-registry, service]
ends: promoted completed
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    alb.ingress.kubernetes.io/target-type: 'ip'
    alb.ingress.kubernetes.io/actions.by-header: '{"type": "forward", "forwardConfig": {"targetGroups": [{"serviceName": "web", "servicePort": "80", "weight": 100}]}}'
    alb.ingress.kubernetes.io/actions.by-method: '{"type": "forward", "forwardConfig": {"targetGroups": [{"serviceName": "web", "servicePort": "80", "weight": 100}]}}'
    alb.ingress.kubernetes.io/conditions.by-header: '[{"field":"http-header","httpHeaderConfig":{"httpHeaderName":"X-Client","values":["app"]}}]'
    alb.ingress.kubernetes.io/conditions.by-method: '[{"field":"http-request-method","httpRequestMethodConfig":{"values":["GET"]}}]'
spec:
  ingressClassName: alb
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/orders", pathType: Prefix, backend: { service: { name: by-header, port: { name: use-annotation } } } }
          - { path: "/search", pathType: Prefix, backend: { service: { name: by-method, port: { name: use-annotation } } } }
