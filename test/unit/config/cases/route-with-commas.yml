inputs:
  route: httproute/first, httproute/second
