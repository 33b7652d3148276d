scenario: inputs of Azure/k8s-deploy are refused with those that take their place
source: https://github.com/Azure/k8s-deploy/issues/101
base: [deployment, service, httproute]
with:
  strategy: canary
  percentage: 20
ends: rejected invalid-config
shows: ['`percentage`', '`weights`']
