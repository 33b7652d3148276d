inputs:
  image: "@@@"
