# Copy to .github/workflows/ in the repository of your app.
# Analyses a paused canary, and rolls it back if it fails or its `hold` has expired.
name: sweep
on:
  schedule:
    - cron: "*/10 * * * *"
  workflow_dispatch:

permissions:
  contents: read
  pull-requests: write
  statuses: write

concurrency:
  group: canary-sweep
  cancel-in-progress: false

jobs:
  sweep:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: OWNER/canary-rollout@v1
        with:
          command: sweep
          deployment: checkout
          namespace: shop
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090
