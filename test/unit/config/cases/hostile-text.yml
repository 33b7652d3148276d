inputs:
  deployment: "x`|<img src=x>\n::error::owned\u001b[31m"
  weights: "5 7"
  image: "a\n::set-output name=x::y"
  route: "httproute/`$(id)`"
