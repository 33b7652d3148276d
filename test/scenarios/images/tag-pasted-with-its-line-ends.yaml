scenario: a tag that was pasted into a form with two line ends is released
source: https://github.com/stackrox/stackrox/pull/22668
base: [deployment, service, httproute, auto-metrics]
with:
  image: "web=ghcr.io/acme/web:5.1.x-12-gefa26ad\n\n"
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
