file: |
  metrics:
    - preset: trafik
    - preset: haproxy
    - preset: ""
    - preset: traefik
    - preset: traefik
    - name: ""
      preset: http
    - name: traefik
      preset: otel
    - preset: [http, otel]
    - preset: http
      slo: 99.9%
      ceiling: 1%
