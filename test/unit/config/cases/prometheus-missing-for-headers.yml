bare: true
inputs: { image: "a:1", deployment: a, prometheus-headers: "X-A: 1", prometheus-ca: nonsense }
