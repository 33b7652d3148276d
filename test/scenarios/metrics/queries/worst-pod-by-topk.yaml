scenario: a bad version is rolled back by the error ratio of its worst pod
source: https://kube-dojo.github.io/k8s/pca/module-1.1-promql-deep-dive/
base: [deployment, service, httproute]
with:
  image: ghcr.io/acme/web:2-bad50
  metrics: |
    - name: errors
      query: |
        topk(1, sum by (pod) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", status=~"5.."}[1m]))
        / sum by (pod) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])))
      max: 0.05
users: httproute/web
ends: rolled-back metric-failed
