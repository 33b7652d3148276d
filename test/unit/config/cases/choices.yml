inputs:
  comment: "yes"
  commit-status: "ture"
  pod-logs: "everything"
  fail-on-rollback: "no"
