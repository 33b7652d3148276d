scenario: a per-environment config file is read from the path in `config`
source: https://docs.github.com/actions/managing-workflow-runs-and-deployments/managing-deployments/managing-environments-for-deployment
base: [deployment, service, httproute]
with:
  config: ./.github/canary.production.yml
files:
  .github/canary.production.yml: "# production\nroute: httproute/web\nmetrics:\n  - preset: auto\n"
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
