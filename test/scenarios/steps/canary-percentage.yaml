scenario: an input for the share, however it is called, is told the one that it is here
source: https://github.com/imran-siddique/agent-sre
with:
  image: ghcr.io/acme/web:2
  deployment: web
  canary-percentage: '10'
env:
  GITHUB_ACTION_REPOSITORY: acme/canary-rollout
  GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
files:
  .github/workflows/release.yml: |
    jobs:
      release:
        steps:
          - uses: acme/canary-rollout@v1
            with: { canary-percentage: '10' }
hides: ['known:']
ends: rejected invalid-config
shows: ['`weights`']
