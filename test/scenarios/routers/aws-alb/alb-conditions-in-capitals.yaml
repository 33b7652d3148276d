scenario: "`command: plan` accepts an ALB action with conditions, capitalised keys and its port as a string"
source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/pull/1088
base: [deployment-own-registry, service-numeric-target]
with:
  command: plan
  route: alb/web
  interval: 3m
ends: planned planned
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
  annotations: {kubernetes.io/ingress.class: alb, alb.ingress.kubernetes.io/target-type: ip, alb.ingress.kubernetes.io/conditions.orders: '[{"Field":
      "http-request-method", "HttpRequestMethodConfig": {"Values": ["POST"]}}, {"Field": "query-string", "QueryStringConfig": {"Values":
      [{"Key": "channel", "Value": "app"}]}}]', alb.ingress.kubernetes.io/actions.orders: '{"Type": "forward", "ForwardConfig": {"TargetGroups":
      [{"ServiceName": "web", "ServicePort": "80", "Weight": 1}]}}'}
spec:
  rules:
  - host: shop.example
    http:
      paths:
      - path: /orders
        pathType: ImplementationSpecific
        backend:
          service:
            name: orders
            port: {name: use-annotation}
