inputs:
  interval: "500ms"
