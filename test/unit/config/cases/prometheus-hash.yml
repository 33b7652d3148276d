inputs:
  prometheus: "https://x/#a"
