# Copy to .github/workflows/ in the repository of your app.
# Create the environment `production` with required reviewers first. Without reviewers, nothing waits for an approval.
# Also apply examples/in-cluster/sweep.yaml, whose CronJob analyses the canary while it waits.
name: release
on:
  push:
    branches: [main]

permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status

jobs:
  canary:
    # needs: build # your job that pushes the image
    runs-on: ubuntu-latest
    # On this job only, so that a new push can replace a canary that is still waiting for approval.
    concurrency:
      group: release-checkout
      cancel-in-progress: false
    outputs:
      status: ${{ steps.canary.outputs.status }}
    steps:
      - uses: OWNER/canary-rollout@v1
        id: canary
        with:
          image: ghcr.io/acme/checkout:${{ github.sha }}
          deployment: checkout
          namespace: shop
          route: httproute/checkout
          weights: 5, 20, 50
          interval: 2m
          until: 20 # pause after the 20% step, and free the runner
          hold: 8h # without an approval by then, the sweep rolls back
          lock-wait: 2m # a sweep may hold the lock of an earlier canary
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090
          metrics: |
            - preset: auto

  promote:
    needs: canary
    if: needs.canary.outputs.status == 'paused'
    runs-on: ubuntu-latest
    environment: production
    steps:
      - uses: OWNER/canary-rollout@v1
        with:
          command: resume
          deployment: checkout
          namespace: shop
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090
