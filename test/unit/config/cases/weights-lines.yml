inputs:
  weights: "5\n10\nabc\n101\n"
