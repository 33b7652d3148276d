file: |
  scrape: :http-metrics
  scrape-router: service://istio-ingress/gateway:15090/stats/prometheus
  metrics:
    - preset: istio
