# Copy to .github/workflows/ in the repository of your app.
# Controls a rollout from pull request comments, such as `/canary abort`, or with "Run workflow". It must be on the
# default branch. Create the environment `production` with required reviewers first.
#
# The `if` conditions only avoid needless runs. The action verifies each comment and its author through the GitHub API.
name: chatops
on:
  issue_comment:
    types: [created]
  workflow_dispatch:
    inputs:
      command:
        description: The command to send
        type: choice
        required: true
        default: status
        options: [status, pause, abort, resume, promote, rollback]
      skip-analysis:
        description: Fast rollback. Shift all traffic as soon as the earlier version is ready
        type: boolean
        default: false

permissions:
  contents: read

# No concurrency group: a command must not queue behind the release that it controls.
jobs:
  # `status`, `pause` and `abort` need no approval. A misspelt command also runs this job, and gets a reply.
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
      - uses: OWNER/canary-rollout@v1
        with:
          # The text of the comment is never passed on.
          command: >-
            ${{ inputs.command ||
            startsWith(github.event.comment.body, '/canary abort') && 'abort' ||
            startsWith(github.event.comment.body, '/canary pause') && 'pause' ||
            startsWith(github.event.comment.body, '/canary rollback') && 'rollback' || 'status' }}
          deployment: checkout
          namespace: shop
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090

  # `resume` and `promote` give the canary more traffic, so they wait for the environment's reviewers.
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
      - uses: OWNER/canary-rollout@v1
        with:
          command: ${{ inputs.command || startsWith(github.event.comment.body, '/canary promote') && 'promote' || 'resume' }}
          deployment: checkout
          namespace: shop
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090

  # Undoes a promotion. It only starts from "Run workflow": a `/canary rollback` comment gets a link to it.
  rollback:
    if: inputs.command == 'rollback'
    runs-on: ubuntu-latest
    timeout-minutes: 360
    environment: production
    permissions:
      contents: read
      statuses: write
    steps:
      - uses: OWNER/canary-rollout@v1
        with:
          command: rollback
          skip-analysis: ${{ inputs.skip-analysis }}
          deployment: checkout
          namespace: shop
          weights: 20, 50
          interval: 30s
          comment: false
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090
          metrics: |
            - preset: auto
