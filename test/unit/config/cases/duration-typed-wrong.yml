inputs: { interval: "30s 1h", drain: "0.3s", ready-timeout: "5 apples", hold: "s" }
