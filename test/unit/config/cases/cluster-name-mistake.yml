inputs: { cluster-name: "EU West --> <b>" }
file: |
  cluster-name: eu
