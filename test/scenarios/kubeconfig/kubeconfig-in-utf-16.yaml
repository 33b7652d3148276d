scenario: a kubeconfig that Windows PowerShell wrote in UTF-16, in base64, is read, and told the context that it has
source: https://github.com/bitnami/sealed-secrets/issues/1410
base: [deployment, service, httproute, auto-metrics]
with:
  kubeconfig: "//5hAHAAaQBWAGUAcgBzAGkAbwBuADoAIAB2ADEADQAKAGsAaQBuAGQAOgAgAEMAbwBuAGYAaQBnAA0ACgBjAGwAdQBzAHQAZQByAHMAOgANAAoALQAgAG4AYQBtAGUAOgAgAHMAdABhAGcAaQBuAGcADQAKACAAIABjAGwAdQBzAHQAZQByADoAIAB7AH0ADQAKAGMAbwBuAHQAZQB4AHQAcwA6AA0ACgAtACAAbgBhAG0AZQA6ACAAcwB0AGEAZwBpAG4AZwANAAoAIAAgAGMAbwBuAHQAZQB4AHQAOgAgAHsAYwBsAHUAcwB0AGUAcgA6ACAAcwB0AGEAZwBpAG4AZwB9AA0ACgA="
  context: prod
users: httproute/web
ends: rejected cluster-unreachable
rules: [kubeconfig-unknown-context]
shows: [staging]
