file: |
  steps:
    - &first { weight: 5, interval: 30s }
    - { weight: 50, <<: *first }
    - <<: [*first, { approval: true }]
      weight: 80
