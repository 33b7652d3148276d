# Values for the ingress-nginx Helm chart, so that kube-prometheus-stack scrapes the controller.
controller:
  metrics:
    enabled: true
    serviceMonitor:
      enabled: true
      additionalLabels:
        release: kube-prometheus-stack # the name of your kube-prometheus-stack Helm release
