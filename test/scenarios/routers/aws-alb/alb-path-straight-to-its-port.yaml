scenario: an ALB path that points directly to a Service on port 4001 is rejected, and the error shows the action to add
source: https://github.com/argoproj/argo-rollouts/issues/1480
base: [deployment, service]
with:
  route: alb/web
  weights: ""
  interval: ""
  steps: |
    - { weight: 20, approval: true }
    - { weight: 50, interval: 2m }
ends: rejected route-unsupported
rules: [alb-no-action]
shows: [use-annotation, "4001"]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: ghcr.io/acme/web:1, ports: [{ name: http, containerPort: 4001 }] }]
---
kind: Service
spec:
  ports: [{ name: http, port: 4001, targetPort: 4001 }]
  type: NodePort
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: { kubernetes.io/ingress.class: alb, alb.ingress.kubernetes.io/target-type: ip }
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - path: /*
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { number: 4001 } } }
