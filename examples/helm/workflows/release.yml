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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      # GitHub's Ubuntu runners have Helm. On others, install it first.
      - uses: OWNER/canary-rollout@v1
        with:
          helm: upgrade --install shop ./chart --namespace shop --set-string image.tag=${{ github.sha }}
          deployment: checkout
          namespace: shop
          route: httproute/checkout
          weights: 5, 10, 20, 50, 80
          interval: 60s
          kubeconfig: ${{ secrets.KUBECONFIG }}
          prometheus: service://monitoring/prometheus:9090
          metrics: |
            - preset: auto
