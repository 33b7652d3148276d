# A token of Grafana Cloud, as it is.
inputs: { prometheus: "https://123456:glc_ey/J+x==@prometheus.example/api/prom" }
