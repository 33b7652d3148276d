file: |
  until: ""
