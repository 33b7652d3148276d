file: |
  metrics:
    - preset: traefik
      replica-labels: replica, pod
    - preset: http
      replica-labels: [prometheus-replica, le]
    - preset: otel
      replica-labels: { a: b }
    - preset: nginx
      replica-labels: a,,b
