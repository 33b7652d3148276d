unknown: [percentage, traffic-split-method, images]
inputs:
  deployment: checkout
  strategy: basic
