scenario: "`metrics: auto` is accepted as shorthand for that preset"
source: docs/reference/presets.md, read in a hurry
base: [deployment, service, httproute]
with:
  metrics: auto
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
