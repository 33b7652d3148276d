bare: true
file: |
  image: a:1
  deployment: "5"
  fail-on-rollback: False
  comment: TRUE
