scenario: nobody calls the new shop yet
source: docs/recipes.md
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  prometheus: service://monitoring/prometheus:9090
ends: rejected metric-not-found
shows:
  - "nothing was touched: `preset: auto` found nothing of stable in the store that it could judge by"
  - "→ see that stable gets requests and is scraped"
