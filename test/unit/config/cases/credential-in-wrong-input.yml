inputs:
  deployment: "Xk29fLq7Zw01mNb4Rt"
  context: "Bearer Xk29fLq7Zw01mNb4Rt"
  weights: "Bearer t0ps3cret-t0ps3cret"
  image: "ghcr.io/acme//checkout:3f2a91c2b7d4e5f60718293a4b5c6d7e8f901234"
