scenario: "`instance-id:token` for a hosted Prometheus is sent as basic authentication"
source: https://github.com/argoproj/argo-rollouts/issues/2500
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    481516:glc_bWFkZSB1cCBmb3IgdGhlIHNhbmRib3gsIHJlYWRzIG9ubHk=
users: httproute/web
ends: promoted completed
rules: [headers-suspect, preset-auto-selected]
login: "Basic NDgxNTE2OmdsY19iV0ZrWlNCMWNDQm1iM0lnZEdobElITmhibVJpYjNnc0lISmxZV1J6SUc5dWJIaz0="
hides: ["glc_bWFkZSB1cCBmb3IgdGhlIHNhbmRib3gsIHJlYWRzIG9ubHk=", "NDgxNTE2OmdsY19iV0ZrWlNCMWNDQm1iM0lnZEdobElITmhibVJpYjNnc0lISmxZV1J6SUc5dWJIaz0="]
