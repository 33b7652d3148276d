inputs:
  deployment: "MyCheckoutService2"
