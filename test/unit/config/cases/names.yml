inputs:
  deployment: "Checkout"
  service: "check_out"
  namespace: "a.b"
