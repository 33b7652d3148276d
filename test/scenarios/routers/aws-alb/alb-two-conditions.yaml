scenario: an Ingress of AWS with two actions to the Service, one by a header and one by a method
source: https://github.com/argoproj/argo-rollouts/issues/2998
with:
  image: registry.example/web:2
  deployment: web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata:
  name: web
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
