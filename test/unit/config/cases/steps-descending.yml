inputs:
  steps: "- weight: 20\n- weight: 10\n"
