scenario: a release through an ALB action left by Argo Rollouts, with capitalised keys and a Service at weight 0, is promoted
source: https://github.com/aws/eks-charts/issues/702
base: [deployment-own-registry]
with:
  service: web-stable
  route: alb/web
ends: promoted completed
rules: [bypass-service]
---
apiVersion: v1
kind: Service
metadata:
  name: web-stable
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata:
  name: web-canary
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    alb.ingress.kubernetes.io/target-type: 'ip'
    alb.ingress.kubernetes.io/actions.web: '{"Type":"forward","ForwardConfig":{"TargetGroups":[{"ServiceName":"web-canary","ServicePort":"80","Weight":0},{"ServiceName":"web-stable","ServicePort":"80","Weight":100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { name: use-annotation } } } }
