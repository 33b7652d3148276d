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
        id: canary
        with:
          image: registry.example/checkout:${{ github.sha }}
          namespace: shop
          until: verdict
          watchdog-image: ${{ vars.CANARY_WATCHDOG_IMAGE }}
          watchdog-service-account: canary-watchdog
          kubeconfig: ${{ secrets.KUBECONFIG }}
      # Stable has not changed yet. Replace this script with your commit of the new version, or your deploy command.
      # A push needs `contents: write` and `persist-credentials: true` above. See docs/guides/gitops.md.
      # Put [skip ci] in the commit message, or a push with another token than the job's starts this workflow again.
      - name: deploy
        if: contains(fromJSON('["passed", "unchanged"]'), steps.canary.outputs.status)
        run: |
          echo "::error::Nothing was deployed. Replace the deploy step of this workflow with your own"
          exit 1
