scenario: "`environment` is accepted without a config file"
source: https://github.com/loilo-inc/actions-deploy-cage (README.md)
base: [deployment, service, httproute]
with:
  command: plan
  environment: development
ends: planned planned
