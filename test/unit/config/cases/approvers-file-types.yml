file: |
  approvers: { octocat: true }
