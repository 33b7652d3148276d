scenario: "`False`, as Python prints it, is accepted as a boolean input"
source: https://github.com/actions/runner/issues/1483, with str(False) of a script before
base: [deployment, service, httproute]
with:
  fail-on-rollback: "False"
  comment: "False"
users: httproute/web
ends: promoted completed
