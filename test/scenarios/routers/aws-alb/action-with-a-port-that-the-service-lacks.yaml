scenario: an ALB action that uses the container port instead of a Service port is rejected
source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/issues/2538
base: [deployment-own-registry, service]
with:
  command: plan
ends: rejected route-unsupported
rules: [alb-unknown-port]
shows: ["8080"]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {alb.ingress.kubernetes.io/target-type: ip, alb.ingress.kubernetes.io/actions.web: '{"Type":"forward","ForwardConfig":{"TargetGroups":[{"ServiceName":"web","ServicePort":"8080","Weight":100}]}}'}
spec:
  ingressClassName: alb
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {name: use-annotation}
