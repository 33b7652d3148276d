inputs:
  route: "ingress/checkout"
