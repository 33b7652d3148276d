file: "weights: 5\r\ninterval: 60\r\n"
