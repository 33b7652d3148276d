# Copy to .github/workflows/ in the repository of your app.
name: release
on:
  push:
    branches: [main]

permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status

# One release at a time. A new push waits instead of cancelling the running one.
concurrency:
  group: release-checkout
  cancel-in-progress: false

jobs:
  release:
    # needs: build # your job that pushes the image
    runs-on: ubuntu-latest
    steps:
      - uses: OWNER/canary-rollout@v1
        with:
          image: ghcr.io/acme/checkout:${{ github.sha }}
          deployment: checkout
          namespace: shop
          route: httproute/checkout
          weights: 5, 20, 50
          interval: 5m
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090
          metrics: |
            - preset: auto
