scenario: an ALB action that still has both ping-pong Services is split at the one that has the weight
source: https://github.com/argoproj/argo-rollouts/issues/2864
base: [deployment]
with:
  route: alb/web
  service: web-ping
ends: promoted completed
rules: [bypass-service]
---
apiVersion: v1
kind: Service
metadata: { name: web-ping }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: v1
kind: Service
metadata: { name: web-pong }
spec: { selector: { app: web }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    alb.ingress.kubernetes.io/target-type: ip
    alb.ingress.kubernetes.io/actions.web-root: '{"Type":"forward","ForwardConfig":{"TargetGroups":[{"ServiceName":"web-ping","ServicePort":"80","Weight":100},{"ServiceName":"web-pong","ServicePort":"80","Weight":0}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: shop.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: web-root, port: { name: use-annotation } } }
