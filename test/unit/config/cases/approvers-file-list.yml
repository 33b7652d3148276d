file: |
  approvers:
    - octocat
    - acme/sre
    - ""
