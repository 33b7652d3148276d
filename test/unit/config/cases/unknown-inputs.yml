unknown: [weigths, xyzzy, wieghts]
