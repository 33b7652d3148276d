inputs:
  promote-at: last-step
  until: promotion
