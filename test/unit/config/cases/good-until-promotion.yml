inputs:
  until: 'promotion'
  approvers: |
    @Octocat, hubot
    @octocat,
    mona_acme
