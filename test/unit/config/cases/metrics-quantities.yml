# As the resources of a pod have them, and times of a query that converts.
file: |
  metrics:
    - { name: binary, max: 512Mi, query: 'max(container_memory_working_set_bytes{pod=~"{{pods}}", image=~"a/.*"})' }
    - { name: decimal, max: 1.5 GB, query: 'max(process_resident_memory_bytes{pod=~"{{pods}}"})' }
    - { name: cores, max: 500m, query: 'avg(rate(container_cpu_usage_seconds_total{pod=~"{{pods}}"}[1m]))' }
    - { name: to ms, max: 0.3s, query: 'max(a_seconds{pod=~"{{pods}}"}) * 1000' }
    - { name: to s, max: 300ms, query: 'max(a_milliseconds{pod=~"{{pods}}"}) / 1000' }
