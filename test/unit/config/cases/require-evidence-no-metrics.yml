inputs:
  require-evidence: "3"
