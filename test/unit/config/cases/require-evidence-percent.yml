inputs:
  require-evidence: 20%
  metrics: "- preset: http"
