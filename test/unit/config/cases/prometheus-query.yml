inputs:
  prometheus: "https://x/?a=1"
