inputs:
  route: "alb/checkout"
