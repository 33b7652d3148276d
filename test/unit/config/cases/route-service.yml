inputs:
  route: "service/checkout\nsvc/checkout\nservice"
