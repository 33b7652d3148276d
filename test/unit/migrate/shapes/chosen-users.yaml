apiVersion: flagger.app/v1beta1
kind: Canary
metadata: { name: basket, namespace: shop }
spec:
  targetRef: { apiVersion: apps/v1, kind: Deployment, name: basket }
  service:
    port: 80
    gateways: [mesh/edge]
  analysis:
    interval: 30s
    threshold: 4
    iterations: 6
    match:
      - headers:
          accept-language: { regex: "de.*" }
      - headers:
          cookie: { regex: "^(.*?;)?(plan=beta)(;.*)?$" }
    metrics:
      - name: errors
        templateRef: { name: errors, namespace: mesh }
        thresholdRange: { max: 2 }
      - name: slow
        templateRef: { name: slow, namespace: mesh }
        thresholdRange: { max: 300 }
    webhooks:
      - name: order
        type: pre-rollout
        url: http://tester.shop/
        metadata: { cmd: "curl -sd '{}' http://basket-canary.shop/orders" }
      - name: load
        url: http://tester.shop/
        metadata: { cmd: "hey -z 2m http://edge.mesh/" }
---
apiVersion: flagger.app/v1beta1
kind: MetricTemplate
metadata: { name: errors, namespace: mesh }
spec:
  provider: { type: prometheus, address: "http://metrics.mesh:9090" }
  query: |
    100 - sum(
      rate(istio_requests_total{
        destination_workload=~"{{ target }}", # the canary
        response_code!~"5.."
      }[{{ interval }}])
    ) / sum(rate(istio_requests_total{destination_workload=~"{{ target }}"}[{{ interval }}])) * 100
