scenario: an Ingress of AWS whose action stands under another prefix is refused with that annotation
source: https://github.com/argoproj/argo-rollouts/pull/444
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: alb/web
ends: rejected route-not-found
shows: ['custom.alb.ingress.kubernetes.io/actions.web']
hides: [names no backend]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    custom.alb.ingress.kubernetes.io/target-type: 'ip'
    custom.alb.ingress.kubernetes.io/actions.web: '{"type":"forward","forwardConfig":{"targetGroups":[{"serviceName":"web","servicePort":"80","weight":100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { name: use-annotation } } } }
