inputs:
  route: "Ingress.networking.k8s.io/checkout"
