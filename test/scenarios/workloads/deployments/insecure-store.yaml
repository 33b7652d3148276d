scenario: a wish to leave certificates unchecked is told how to check them
source: https://github.com/argoproj/argo-rollouts/issues/2913
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  insecure: 'true'
  prometheus: '{{store}}'
env:
  GITHUB_ACTION_REPOSITORY: acme/canary-rollout
  GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
files:
  .github/workflows/release.yml: |
    jobs:
      release:
        steps:
          - uses: acme/canary-rollout@v1
            with: { insecure: 'true' }
hides: ['known:']
ends: rejected invalid-config
shows: [prometheus-ca]
