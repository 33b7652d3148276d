scenario: when both canary.yml and canary.yaml exist, the first is read and the second gets a warning
source: a repository in which two people wrote one
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  deployment: ""
users: httproute/web
files:
  .github/canary.yml: |
    deployment: web
    metrics:
      preset: auto
  .github/canary.yaml: |
    deployment: old
ends: promoted completed
rules: [config-file-shadowed, preset-auto-selected]
shows: ["`.github/canary.yaml`"]
