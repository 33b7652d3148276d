scenario: a Service is named as for kubectl port-forward
source: https://kubernetes.io/docs/tasks/access-application-cluster/port-forward-access-application-cluster/
base: [deployment, service, httproute]
with:
  service: svc/web
ends: promoted completed
