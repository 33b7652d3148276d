scenario: a base64 kubeconfig in PowerShell's UTF-16 is decoded, so the error for an unknown context lists the real one
source: https://github.com/bitnami/sealed-secrets/issues/1410
base: [deployment, service, httproute, auto-metrics]
with:
  kubeconfig: "//5hAHAAaQBWAGUAcgBzAGkAbwBuADoAIAB2ADEADQAKAGsAaQBuAGQAOgAgAEMAbwBuAGYAaQBnAA0ACgBjAGwAdQBzAHQAZQByAHMAOgANAAoALQAgAG4AYQBtAGUAOgAgAHMAdABhAGcAaQBuAGcADQAKACAAIABjAGwAdQBzAHQAZQByADoAIAB7AH0ADQAKAGMAbwBuAHQAZQB4AHQAcwA6AA0ACgAtACAAbgBhAG0AZQA6ACAAcwB0AGEAZwBpAG4AZwANAAoAIAAgAGMAbwBuAHQAZQB4AHQAOgAgAHsAYwBsAHUAcwB0AGUAcgA6ACAAcwB0AGEAZwBpAG4AZwB9AA0ACgA="
  context: prod
users: httproute/web
ends: rejected cluster-unreachable
rules: [kubeconfig-unknown-context]
shows: [staging]
