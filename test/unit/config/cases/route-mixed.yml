inputs:
  route: "httproute/a\nvs/b"
