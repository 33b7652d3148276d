inputs: { weights: "0.1, 0.5, 1" }
