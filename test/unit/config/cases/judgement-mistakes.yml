inputs:
  odds: stirct
  require-evidence: much
  ignore-first: "30"
  min-requests: "0"
  mode: report
