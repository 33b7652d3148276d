# Keep the login and the inputs the same as in release-checkout.yml.
name: control checkout
on:
  pull_request:
    branches: ["main"]
  workflow_dispatch:
    inputs:
      command:
        description: abort stops the open rollout. rollback undoes the last promoted release
        type: choice
        default: abort
        options: [abort, rollback]
      skip-analysis:
        description: Fast rollback. Shift all traffic as soon as the earlier version is ready
        type: boolean
        default: false

permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status

# There is no concurrency group, because an abort must not wait for the release that it stops.
jobs:
  command:
    if: github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: my-org/canary-rollout@v1
        with:
          command: ${{ inputs.command }}
          skip-analysis: ${{ inputs.skip-analysis }}
          namespace: shop
          watchdog-image: ${{ vars.CANARY_WATCHDOG_IMAGE }}
          watchdog-service-account: canary-watchdog
          kubeconfig: ${{ secrets.KUBECONFIG }}

  plan:
    # Pull requests from forks and from Dependabot get no login, so they skip this job.
    if: >-
      github.event.pull_request.head.repo.full_name == github.repository &&
      github.event.pull_request.user.login != 'dependabot[bot]'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # A plan pulls no image, so the image need not be built yet.
      - uses: my-org/canary-rollout@v1
        id: plan
        continue-on-error: true
        with:
          command: plan
          image: registry.example/checkout:${{ github.sha }}
          namespace: shop
          require-analysis: "true"
          watchdog-image: ${{ vars.CANARY_WATCHDOG_IMAGE }}
          watchdog-service-account: canary-watchdog
          kubeconfig: ${{ secrets.KUBECONFIG }}
          commit-status: "false"
      # No plan can be made during a rollout, which is no fault of the pull request.
      - name: fail if the plan was rejected
        if: steps.plan.outcome == 'failure' && steps.plan.outputs.reason-code != 'lock-held'
        run: exit 1
