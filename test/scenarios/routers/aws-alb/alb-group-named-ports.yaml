scenario: a release through two Ingresses of one ALB group, whose actions use two named Service ports, is promoted
source: https://github.com/argoproj/argo-rollouts/issues/3128
base: [deployment-own-registry, service]
with:
  route: alb/web, alb/web-partner
ends: promoted completed
rules: [alb-ingress-group]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }, { name: partner, containerPort: 8081 }] }]
---
kind: Service
spec:
  ports: [{ name: http, port: 80, targetPort: http }, { name: partner, port: 8081, targetPort: partner }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    alb.ingress.kubernetes.io/group.name: 'shop'
    alb.ingress.kubernetes.io/target-type: 'ip'
    alb.ingress.kubernetes.io/actions.web: '{"type": "forward", "forwardConfig": {"targetGroups": [{"serviceName": "web", "servicePort": "http", "weight": 100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/*", pathType: ImplementationSpecific, backend: { service: { name: web, port: { name: use-annotation } } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-partner
  annotations:
    alb.ingress.kubernetes.io/group.name: 'shop'
    alb.ingress.kubernetes.io/target-type: 'ip'
    alb.ingress.kubernetes.io/actions.web: '{"type": "forward", "forwardConfig": {"targetGroups": [{"serviceName": "web", "servicePort": "partner", "weight": 100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: web-partner.example
      http:
        paths:
          - { path: "/*", pathType: ImplementationSpecific, backend: { service: { name: web, port: { name: use-annotation } } } }
