name: release checkout
on:
  push:
    branches: ["main"]
  workflow_dispatch:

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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: my-org/canary-rollout@v1
        with:
          image: registry.example/checkout:${{ github.sha }}
          namespace: shop
          require-analysis: "true"
          watchdog-image: ${{ vars.CANARY_WATCHDOG_IMAGE }}
          watchdog-service-account: canary-watchdog
          kubeconfig: ${{ secrets.KUBECONFIG }}
