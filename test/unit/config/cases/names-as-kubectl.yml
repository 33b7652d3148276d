inputs:
  deployment: deployment checkout
  service: checkout.shop.svc.cluster.local:80
  route: httproute.v1.gateway.networking.k8s.io/checkout, httproute admin
  copy: pdb, networkpolicies
  allow: NetworkPolicy "deny-all"
  strategy: Blue/Green
  scrape: http://localhost:9102/metrics
  metrics: http
