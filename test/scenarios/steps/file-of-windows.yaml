scenario: a config file called canary.yaml, with Windows line ends and quotes, is read
source: the settings of Notepad
base: [deployment-own-registry, service-unnamed-port, httproute]
with:
  deployment: ""
  image: "\"registry.example/web:2\""
users: httproute/web
files:
  .github/canary.yaml: "\uFEFFdeployment: web\r\nroute: HTTPRoute/web\r\nweights: 20% 50%\r\nmetrics:\r\n  - preset: auto\r\n"
ends: promoted completed
rules: [preset-auto-selected]
