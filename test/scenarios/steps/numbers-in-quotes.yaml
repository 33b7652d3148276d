scenario: quoted numbers in the config file are read as numbers
source: https://github.com/Azure/k8s-deploy/issues/155
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  deployment: ""
users: httproute/web
files:
  .github/canary.yml: |
    deployment: web
    weights: ["20", "50"]
    min-requests: "20"
    metrics:
      - name: failed share
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
            / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
        max: "0.05"
        every: 1s
ends: promoted completed
