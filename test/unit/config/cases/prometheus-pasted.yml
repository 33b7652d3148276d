# From the browser's address bar.
inputs: { prometheus: "https://prometheus.example/prom/graph?g0.expr=up&g0.tab=1" }
