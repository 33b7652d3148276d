# Copy to .github/workflows/ in your monorepo.
name: release
on:
  push:
    branches: [main]

permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status

# One run at a time, so that `changes` sees the result of the previous run.
concurrency:
  group: release
  cancel-in-progress: false

jobs:
  changes:
    runs-on: ubuntu-latest
    outputs:
      services: ${{ steps.diff.outputs.services }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      # Compares each service with the commit that it runs, not with the previous push.
      - id: diff
        env:
          KUBECONFIG_YAML: ${{ secrets.KUBECONFIG }}
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
        run: |
          echo "$KUBECONFIG_YAML" > "$KUBECONFIG"
          changed=
          for folder in services/*/; do
            name=$(basename "$folder")
            image=$(kubectl get deployment "$name" -n shop --ignore-not-found \
              -o 'jsonpath={.spec.template.spec.containers[0].image}')
            if [[ $image =~ :([0-9a-f]{40})(@|$) ]] &&
              git diff --quiet "${BASH_REMATCH[1]}" HEAD -- "$folder" shared/; then
              continue
            fi
            changed+=",\"$name\""
          done
          echo "services=[${changed#,}]" | tee -a "$GITHUB_OUTPUT"

  release:
    needs: changes
    if: needs.changes.outputs.services != '[]'
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false # one rollback does not cancel the other services
      matrix:
        service: ${{ fromJSON(needs.changes.outputs.services) }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # Build and push the image here.
      - uses: OWNER/canary-rollout@v1
        with:
          image: ghcr.io/acme/${{ matrix.service }}:${{ github.sha }}
          deployment: ${{ matrix.service }}
          services: ${{ needs.changes.outputs.services }}
          namespace: shop
          cluster-name: production
          kubeconfig: ${{ secrets.KUBECONFIG }}
