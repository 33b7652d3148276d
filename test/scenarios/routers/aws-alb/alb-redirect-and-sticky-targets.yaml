scenario: an ALB Ingress with sticky targets and a non-sticky action is rejected, with a hint about target group stickiness
source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/issues/2439
base: [deployment-own-registry, service-numeric-target]
with:
  route: alb/web
ends: rejected route-unsupported
rules: [alb-sticky-targets]
shows: [targetGroupStickinessConfig]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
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
