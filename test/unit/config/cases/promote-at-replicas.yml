inputs:
  route: replicas
  promote-at: last-step
