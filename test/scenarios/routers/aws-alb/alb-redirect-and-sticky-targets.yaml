scenario: an Ingress of AWS with a redirect action and sticky targets, whose new action is not sticky, is told what to add
source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/issues/2439
with:
  image: registry.example/web:2
  deployment: web
  route: alb/web
ends: rejected route-unsupported
shows:
- targetGroupStickinessConfig
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {kubernetes.io/ingress.class: alb, alb.ingress.kubernetes.io/target-type: ip, alb.ingress.kubernetes.io/listen-ports: '[{"HTTP":80},{"HTTPS":443}]',
    alb.ingress.kubernetes.io/target-group-attributes: 'stickiness.enabled=true,stickiness.lb_cookie.duration_seconds=1800', alb.ingress.kubernetes.io/actions.ssl-redirect: '{"Type":
      "redirect", "RedirectConfig": {"Protocol": "HTTPS", "Port": "443", "StatusCode": "HTTP_301"}}', alb.ingress.kubernetes.io/actions.web: '{"type":
      "forward", "forwardConfig": {"targetGroups": [{"serviceName": "web", "servicePort": "http", "weight": 100}]}}'}
spec:
  rules:
  - host: shop.example
    http:
      paths:
      - path: /*
        pathType: ImplementationSpecific
        backend:
          service:
            name: ssl-redirect
            port: {name: use-annotation}
      - path: /shop/*
        pathType: ImplementationSpecific
        backend:
          service:
            name: web
            port: {name: use-annotation}
