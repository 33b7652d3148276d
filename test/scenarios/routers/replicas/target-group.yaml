scenario: "a Service with an AWS TargetGroupBinding is promoted with `route: replicas`"
source: https://github.com/aws/containers-roadmap/issues/1350
base: [deployment, service]
with:
  route: replicas
users: service/web
ends: promoted completed
---
kind: Deployment
spec:
  replicas: 3
---
apiVersion: elbv2.k8s.aws/v1beta1
kind: TargetGroupBinding
metadata: { name: web }
spec: { serviceRef: { name: web, port: 80 }, targetGroupARN: "arn:aws:elasticloadbalancing:eu-west-1:000000000000:targetgroup/web/0123456789abcdef", targetType: ip }
