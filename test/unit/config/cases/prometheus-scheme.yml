inputs:
  prometheus: "htps://x"
