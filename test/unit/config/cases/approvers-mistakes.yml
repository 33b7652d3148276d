inputs:
  approvers: |
    octocat, acme/sre
    @acme/sre
    dependabot[bot], , @
    mona lisa
    octocat@example.com, -dash
    aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
