scenario: the inputs by which k8s-deploy reaches a private cluster are refused with what the runner needs here
source: https://github.com/Azure/k8s-deploy/issues/322
base: [deployment, service, httproute]
with:
  private-cluster: true
  resource-group: shop-prod
  name: shop-aks
users: httproute/web
ends: rejected invalid-config
shows: [private-cluster, API server]
