file: |
  until: 20
  hold: 60
