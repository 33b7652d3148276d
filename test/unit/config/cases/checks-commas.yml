inputs: { checks: "/healthz, /ready" }
