inputs:
  promote-at: last step
