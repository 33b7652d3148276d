scenario: a config file named canary.yaml with a byte order mark and CRLF line endings is accepted
source: the settings of Notepad
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  deployment: ""
  image: registry.example/web:2
users: httproute/web
files:
  .github/canary.yaml: "\uFEFFdeployment: web\r\nroute: HTTPRoute/web\r\nweights: 20%, 50%\r\nmetrics:\r\n  - preset: auto\r\n"
ends: promoted completed
rules: [preset-auto-selected]
