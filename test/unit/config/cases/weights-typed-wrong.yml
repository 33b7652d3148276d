inputs: { weights: "0.05; 0.2" }
