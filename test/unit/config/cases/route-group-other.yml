inputs:
  route: "service.serving.knative.dev/checkout"
