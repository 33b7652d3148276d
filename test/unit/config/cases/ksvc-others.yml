inputs:
  deployment: ksvc/checkout
  canary-deployment: checkout-next
  service: checkout
  route: httproute/checkout
  until: promotion
  promote-at: last-step
  copy: NetworkPolicy
