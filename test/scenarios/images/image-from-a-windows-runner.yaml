scenario: an image with the line end of Windows behind it is released
source: https://github.com/actions/runner/issues/2788
base: [deployment, service, httproute, auto-metrics]
with:
  image: "ghcr.io/acme/web:2\r\n"
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
