inputs:
  command: abort
  steps: "# none yet"
