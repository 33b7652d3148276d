scenario: "`metrics` as JSON from `toJSON` is accepted"
source: https://github.com/taiga-family/argus/issues/278
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  metrics: |
    [
      {
        "preset": "auto",
        "dry-run": false
      }
    ]
  weights: 20, 50
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
