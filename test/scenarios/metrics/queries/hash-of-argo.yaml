scenario: the hash by which Argo Rollouts tells its pods is told the placeholder for them
source: AnalysisTemplates with the argument canary-hash
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{code=~"5..",rollouts_pod_template_hash="{{args.canary-hash}}"}[1m]))
      max: 1
  prometheus: '{{store}}'
ends: rejected invalid-config
shows: ['pod=~"{{pods}}"']
