scenario: an HTTPRoute behind a load balancer of AWS, whose target group has settings for the Service
source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/issues/4249
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
apiVersion: gateway.k8s.aws/v1beta1
kind: TargetGroupConfiguration
metadata: { name: web }
spec: { targetReference: { group: "", kind: Service, name: web }, defaultConfiguration: { targetType: ip, healthCheckConfig: { healthCheckPath: /healthz } } }
