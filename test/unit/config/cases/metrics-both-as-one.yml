# A good version would fail, or a bad one hide among stable's requests.
file: |
  metrics:
    - { name: successes, max: 0.99, query: 'sum(rate(a{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))' }
    - { name: of both, max: 0.05, query: 'sum(rate(a{service_name="checkout", code="500"}[1m])) / sum(rate(a{service_name="checkout"}[1m]))' }
    - { name: greatest, max: 5, query: 'max(a{service_name="checkout"})' }
