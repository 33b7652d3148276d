scenario: two ALB Ingresses are rejected when one has no action, and the error shows the action for its port
source: https://github.com/argoproj/argo-rollouts/issues/4647
base: [deployment]
with:
  route: alb/web, alb/web-hooks
ends: rejected route-unsupported
rules: [alb-no-action]
shows: [web-hooks, "8081", use-annotation]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - { name: web, image: ghcr.io/acme/web:1, ports: [ { containerPort: 8080 }, { containerPort: 8081 } ] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [ { name: a, port: 8080 }, { name: b, port: 8081 } ] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    alb.ingress.kubernetes.io/target-type: ip
    alb.ingress.kubernetes.io/actions.web: '{"type":"forward","forwardConfig":{"targetGroups":[{"serviceName":"web","servicePort":"8080","weight":100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: shop.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: web, port: { name: use-annotation } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web-hooks, annotations: { alb.ingress.kubernetes.io/target-type: ip } }
spec:
  ingressClassName: alb
  rules:
    - host: hooks.example
      http:
        paths: [ { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 8081 } } } } ]
