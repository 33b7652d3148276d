inputs:
  require-evidence: "101"
  metrics: "- preset: http"
