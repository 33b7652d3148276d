scenario: a release through an HTTPRoute is promoted when the Service has an AWS TargetGroupConfiguration
source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/issues/4249
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
apiVersion: gateway.k8s.aws/v1beta1
kind: TargetGroupConfiguration
metadata: { name: web }
spec: { targetReference: { group: "", kind: Service, name: web }, defaultConfiguration: { targetType: ip, healthCheckConfig: { healthCheckPath: /healthz } } }
