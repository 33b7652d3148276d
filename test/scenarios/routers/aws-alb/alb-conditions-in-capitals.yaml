scenario: an action of AWS with conditions, keys in capitals and its port as text is planned
source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/pull/1088
with:
  image: registry.example/web:2
  deployment: web
  command: plan
  route: alb/web
  interval: 3m
ends: planned planned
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
