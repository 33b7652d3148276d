inputs:
  route: "osm/checkout"
