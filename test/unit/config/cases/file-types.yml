bare: true
file: |
  deployment: 5
  service: [a]
  fail-on-rollback: maybe
  comment: yes
  pod-logs: sumary
  image: []
  route: {a: b}
