scenario: an environment that only names where the release goes needs no config file
source: https://github.com/loilo-inc/actions-deploy-cage (README.md)
base: [deployment, service, httproute]
with:
  command: plan
  environment: development
ends: planned planned
