inputs: { prometheus: "https://metrics.example", prometheus-headers: "Bearer t0ps3cret-token" }
