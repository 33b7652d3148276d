scenario: the name of a preset in place of the list is that preset
source: docs/reference/presets.md, read in a hurry
base: [deployment, service, httproute]
with:
  metrics: auto
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
