inputs:
  require-evidence: 1x
  metrics: "- preset: http"
