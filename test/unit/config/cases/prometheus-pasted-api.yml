inputs: { prometheus: "https://prometheus.example/prom/api/v1/query" }
