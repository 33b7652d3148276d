scenario: pods whose template waits for the target group of the stable Service are refused, because new ones would never be ready
source: https://github.com/argoproj/argo-rollouts/issues/792
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: rejected unsafe-strategy
shows: ['readinessGates', 'pod-readiness-gate-inject']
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
      readinessGates: [{ conditionType: target-health.alb.ingress.k8s.aws/web_web_80 }]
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
    alb.ingress.kubernetes.io/target-type: 'ip'
    alb.ingress.kubernetes.io/actions.web: '{"type":"forward","forwardConfig":{"targetGroups":[{"serviceName":"web","servicePort":"80","weight":100}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { name: use-annotation } } } }
