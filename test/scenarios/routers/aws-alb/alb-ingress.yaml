scenario: an ALB Ingress without an action annotation is rejected, and the error shows the annotation to add
source: eksctl, AWS Load Balancer Controller
base: [deployment, service]
ends: rejected route-unsupported
rules: [alb-no-action]
shows: [actions.web, use-annotation]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { alb.ingress.kubernetes.io/scheme: internet-facing, alb.ingress.kubernetes.io/target-type: ip } }
spec: { ingressClassName: alb, rules: [{ http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
