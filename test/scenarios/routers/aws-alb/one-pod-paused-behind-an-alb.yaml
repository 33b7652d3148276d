scenario: "a single-pod Deployment behind an ALB action pauses at 10% with `until: 10`"
source: https://github.com/argoproj/argo-rollouts/issues/1294
with:
  image: ghcr.io/acme/info:2
  deployment: info-stage
  route: alb/info-stage
  weights: 10, 50
  interval: 2m
  until: 10
ends: paused paused
rules: [bypass-service]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: info-stage }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: info-stage, environment: stage } }
  template:
    metadata: { labels: { app.kubernetes.io/name: info-stage, environment: stage } }
    spec:
      containers:
        - { name: info-stage, image: ghcr.io/acme/info:1, ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: info-stage-stable }
spec:
  selector: { app.kubernetes.io/name: info-stage, environment: stage }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata: { name: info-stage-canary }
spec:
  selector: { app.kubernetes.io/name: info-stage, environment: stage }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: info-stage
  annotations:
    alb.ingress.kubernetes.io/target-type: ip
    alb.ingress.kubernetes.io/actions.info-stage-stable: '{"Type":"forward","ForwardConfig":{"TargetGroups":[{"ServiceName":"info-stage-stable","ServicePort":"80","Weight":100},{"ServiceName":"info-stage-canary","ServicePort":"80","Weight":0}]}}'
spec:
  ingressClassName: alb
  rules:
    - host: shop.example
      http:
        paths:
          - path: /*
            pathType: ImplementationSpecific
            backend: { service: { name: info-stage-stable, port: { name: use-annotation } } }
