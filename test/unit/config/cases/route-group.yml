inputs:
  route: "VirtualService.networking.istio.io/a\nvirtualservices.networking.istio.io/b"
