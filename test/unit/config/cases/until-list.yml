file: |
  until: [20, 50]
