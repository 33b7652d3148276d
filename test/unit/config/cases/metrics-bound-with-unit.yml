file: |
  metrics:
    - { preset: istio, bound: 250ms }
