scenario: when `route` names only the external ALB Ingress, the release is promoted and the report names the internal one
source: https://github.com/argoproj/argo-rollouts/issues/710
base: [deployment-own-registry, service]
with:
  route: alb/web-outer
  weights: 5
ends: promoted completed
rules: [bypass-ingress]
shows: ["web-inner"]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-outer
  annotations:
    alb.ingress.kubernetes.io/scheme: 'internet-facing'
    alb.ingress.kubernetes.io/target-type: 'ip'
    alb.ingress.kubernetes.io/actions.web: '{"type": "forward", "forwardConfig": {"targetGroups": [{"serviceName": "web", "servicePort": 80, "weight": 100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: web-outer.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { name: use-annotation } } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-inner
  annotations:
    alb.ingress.kubernetes.io/scheme: 'internal'
    alb.ingress.kubernetes.io/target-type: 'ip'
    alb.ingress.kubernetes.io/actions.web: '{"type": "forward", "forwardConfig": {"targetGroups": [{"serviceName": "web", "servicePort": 80, "weight": 100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: web-inner.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { name: use-annotation } } } }
