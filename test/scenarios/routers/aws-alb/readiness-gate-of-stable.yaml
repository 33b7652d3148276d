scenario: a readiness gate on stable's ALB target group is rejected, because canary pods would never become ready
source: https://github.com/argoproj/argo-rollouts/issues/792
base: [deployment, service]
ends: rejected unsafe-strategy
rules: [readiness-gate]
shows: [readinessGates, pod-readiness-gate-inject]
---
kind: Deployment
spec:
  template:
    spec:
      readinessGates: [{ conditionType: target-health.alb.ingress.k8s.aws/web_web_80 }]
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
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
