scenario: "`service: svc/web`, as in `kubectl port-forward`, is accepted"
source: https://kubernetes.io/docs/tasks/access-application-cluster/port-forward-access-application-cluster/
base: [deployment, service, httproute]
with:
  service: svc/web
ends: promoted completed
