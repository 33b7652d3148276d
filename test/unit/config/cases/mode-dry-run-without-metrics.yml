inputs:
  mode: dry-run
