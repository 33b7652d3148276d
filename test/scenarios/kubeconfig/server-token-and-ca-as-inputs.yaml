scenario: the unknown inputs `server`, `token` and `ca` are rejected
source: https://github.com/danielgormly/drone-plugin-kube/issues/10
base: [deployment, service, httproute]
with:
  server: "{{server}}"
  token: sandbox-reader-52be07a1
  ca: "LS0tLS1CRUdJTg=="
env:
  GITHUB_ACTION_REPOSITORY: acme/canary-rollout
  GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
files:
  .github/workflows/release.yml: |
    jobs:
      release:
        steps:
          - uses: acme/canary-rollout@v1
            with: { server: "{{server}}", token: sandbox-reader-52be07a1, ca: "LS0tLS1CRUdJTg==" }
ends: rejected invalid-config
rules: [unknown-input]
shows: ["`server`", "`token`", "`ca`"]
hides: [sandbox-reader-52be07a1]
