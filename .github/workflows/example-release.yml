# What a user's workflow looks like, in one job: it is also run by .ci/run. In your repository, write
# `uses: OWNER/canary-rollout@v1` instead of `uses: ./`; the checkout is then needed only for a config file.
name: example release
on:
  workflow_dispatch:
    inputs:
      image:
        description: the new image
        required: true

permissions:
  contents: read
  pull-requests: write
  statuses: write

# One release at a time, and a release under way is never cancelled by the next one.
concurrency:
  group: release-checkout
  cancel-in-progress: false

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./
        id: canary
        with:
          image: ${{ inputs.image }}
          deployment: checkout
          namespace: shop
          route: httproute/checkout
          weights: 5, 20, 50
          interval: ${{ vars.CANARY_INTERVAL || '60s' }}
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: ${{ vars.PROMETHEUS || 'service://monitoring/prometheus:9090' }}
          metrics: |
            - name: errors
              requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
              failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
      - name: what came of it
        if: always()
        env:
          STATUS: ${{ steps.canary.outputs.status }}
          REASON: ${{ steps.canary.outputs.reason }}
        run: echo "$STATUS - $REASON"
