inputs: { route: auto, weights: 10 -> 50 -> 100 }
