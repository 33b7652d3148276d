# Steers a rollout from its pull request (`/canary abort` as a comment) or by hand ("Run workflow"). In your repository,
# write `uses: OWNER/canary-rollout@v1` instead of `uses: ./`, and your own names.
#
# The conditions below only save runs. The action itself proves who wrote the comment, what, where and when.
name: chatops
on:
  issue_comment:
    types: [created]
  workflow_dispatch:
    inputs:
      command:
        description: what to do
        type: choice
        required: true
        default: status
        options: [status, pause, abort, resume, promote, rollback]

permissions:
  contents: read

# No concurrency group: a command must not queue behind the release that it should stop.
jobs:
  # Looking and stopping needs nobody's consent. A misspelt command comes here too, and is answered.
  steer:
    if: >-
      contains(fromJSON('["status", "pause", "abort"]'), inputs.command) ||
      (github.event.issue.pull_request && startsWith(github.event.comment.body, '/canary ') &&
      !startsWith(github.event.comment.body, '/canary promote') &&
      !startsWith(github.event.comment.body, '/canary resume'))
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      pull-requests: write
      statuses: write
    steps:
      # For the config file. Always the default branch: nothing of a pull request is used here.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          ref: ${{ github.event.repository.default_branch }}
          persist-credentials: false
      - uses: ./
        with:
          # One of these words, whatever the comment says.
          command: >-
            ${{ inputs.command ||
            startsWith(github.event.comment.body, '/canary abort') && 'abort' ||
            startsWith(github.event.comment.body, '/canary pause') && 'pause' ||
            startsWith(github.event.comment.body, '/canary rollback') && 'rollback' || 'status' }}
          deployment: checkout
          namespace: shop
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090

  # More traffic for the new version: behind the rules of the environment.
  advance:
    if: >-
      contains(fromJSON('["resume", "promote"]'), inputs.command) ||
      (github.event.issue.pull_request && (startsWith(github.event.comment.body, '/canary promote') ||
      startsWith(github.event.comment.body, '/canary resume')))
    runs-on: ubuntu-latest
    timeout-minutes: 360
    environment: production
    permissions:
      contents: read
      pull-requests: write
      statuses: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          ref: ${{ github.event.repository.default_branch }}
          persist-credentials: false
      - uses: ./
        with:
          command: ${{ inputs.command || startsWith(github.event.comment.body, '/canary promote') && 'promote' || 'resume' }}
          deployment: checkout
          namespace: shop
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090

  # After a promotion no rollout is open: a `/canary rollback` comment is answered with the address of this workflow.
  rollback:
    if: inputs.command == 'rollback'
    runs-on: ubuntu-latest
    timeout-minutes: 360
    environment: production
    permissions:
      contents: read
      statuses: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          ref: ${{ github.event.repository.default_branch }}
          persist-credentials: false
      - uses: ./
        with:
          command: rollback
          deployment: checkout
          namespace: shop
          weights: 20, 50
          interval: 30s
          comment: false
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090
          metrics: |
            - name: errors
              requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
              failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
