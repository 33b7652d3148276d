bare: true
inputs:
  command: 'abort'
fileIssue: '`deploy/canary.yml` does not exist in the workspace'
