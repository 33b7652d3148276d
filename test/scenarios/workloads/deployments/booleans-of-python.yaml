scenario: a boolean that a script of Python printed is one
source: https://github.com/actions/runner/issues/1483, with str(False) of a script before
base: [deployment, service, httproute]
with:
  fail-on-rollback: "False"
  comment: "False"
users: httproute/web
ends: promoted completed
