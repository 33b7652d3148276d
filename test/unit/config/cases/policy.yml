# Tests the inputs for pauses, approvals, recovery and the watchdog. The results are in policy.golden.txt.

every input for pauses, approvals and recovery:
  inputs:
    watchdog-image: 'registry.example/tools/kubectl@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'
    watchdog-service-account: 'canary-watchdog'
    watchdog-after: '2m'
  file: |
    steps:
      - { weight: 5, interval: 30s }
      - { weight: 20, approval: true }
      - { weight: 50, approval: false }
    until: 20
    hold: 24h
    lock-wait: 10m
    on-cancel: keep
    on-expired: rollback
    approvers: [octocat, Hubot]
    self-approval: false
    approval-timeout: 90m

until promotion, with approvers in several spellings:
  inputs:
    until: 'promotion'
    approvers: |
      Octocat, hubot
      octocat,
      mona_acme

until a weight with decimals:
  inputs:
    weights: '0.5, 12.5'
    until: '12.50'

until with a percent sign:
  inputs:
    until: '20%'

until promotion with route replicas:
  inputs:
    route: 'replicas'
    until: 'promotion'

until 80 with the default weights of route replicas:
  inputs:
    route: 'replicas'
    until: '80'

until a weight that no default step has:
  inputs:
    until: '25'

until a weight that no step has, in the config file:
  file: |
    weights: 5, 10
    until: 100

until a weight close to that of a step:
  inputs:
    steps: |
      - weight: 7.5
      - weight: 30
    until: '7'

until along with invalid weights:
  inputs:
    weights: '20, 10'
    until: '15'

until above 100:
  inputs:
    until: '120'

until with two decimals:
  inputs:
    until: '20.25'

capitalised promotion:
  inputs:
    until: 'Promotion'

misspelt promotion:
  inputs:
    until: 'promotoin'

until an unrelated word:
  inputs:
    until: 'lunch'

until as an empty string:
  file: |
    until: ""

until without a value:
  file: |
    weights: 5, 10
    until:

until as a list:
  file: |
    until: [20, 50]

approval-timeout longer than timeout:
  inputs:
    approval-timeout: '3h'
    timeout: '2h'
    steps: |
      - weight: 5
      - {weight: 50, approval: true}

invalid and misspelt approval in a step:
  file: |
    steps:
      - weight: 5
        approval: required
      - weight: 10
        aproval: true

teams, apps and invalid usernames as approvers:
  inputs:
    approvers: |
      octocat, acme/sre
      @acme/sre
      dependabot[bot], , @
      mona lisa
      octocat@example.com, -dash
      aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa

only commas as approvers:
  inputs:
    approvers: ', ,'

team in a list of approvers:
  file: |
    approvers:
      - octocat
      - acme/sre
      - ""

approvers as an empty string:
  file: |
    approvers: ""

approvers as an empty list:
  file: |
    approvers: []

approvers as a map:
  file: |
    approvers: { octocat: true }

hold of 0s:
  inputs:
    hold: '0s'

hold above 24h:
  inputs:
    hold: '25h'

hold as a number in the config file:
  file: |
    until: 20
    hold: 60

waits without a unit:
  inputs:
    hold: '60'
    lock-wait: '600'
    approval-timeout: '1'
    watchdog-after: '45'

waits in words:
  file: |
    hold: forever
    lock-wait: none
    approval-timeout: 1 hour

misspelt on-cancel and on-expired:
  inputs:
    on-cancel: 'rolback'
    on-expired: 'resum'

unknown values of on-cancel, on-expired and self-approval:
  file: |
    on-cancel: finish
    on-expired: keep
    self-approval: maybe

wrong types of on-cancel, on-expired and self-approval:
  file: |
    on-cancel: true
    on-expired: [resume]
    self-approval: 1

plan with a watchdog:
  inputs:
    command: 'plan'
    watchdog-image: 'kubectl:1.35@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'
    watchdog-service-account: 'canary.watchdog'
    watchdog-after: '30s'

watchdog without a ServiceAccount:
  inputs:
    watchdog-image: 'kubectl@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'

watchdog without an image:
  inputs:
    watchdog-service-account: 'watchdog'
    watchdog-after: '2m'

watchdog image with a tag:
  inputs:
    watchdog-image: 'registry.example/tools/kubectl:1.35'
    watchdog-service-account: 'watchdog'

watchdog image with a short digest:
  inputs:
    watchdog-image: 'registry.example/kubectl@sha256:0123456789abcdef0123456789abcdef'
    watchdog-service-account: 'watchdog'

watchdog-after below the minimum:
  inputs:
    watchdog-image: 'kubectl@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'
    watchdog-service-account: 'watchdog'
    watchdog-after: '20s'

invalid watchdog image and ServiceAccount:
  inputs:
    watchdog-image: 'not an image'
    watchdog-service-account: 'Watch_Dog'
    watchdog-after: '1d'

watchdog in the config file:
  file: |
    watchdog-image: kubectl@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    watchdog-after: 2m
