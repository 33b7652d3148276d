scenario: a crashing version gets an immediate warning with its exit code, and is rolled back
source: https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#container-restarts
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-crash
  ready-timeout: 20s
users: httproute/web
ends: rolled-back canary-not-ready
rules: [preset-auto-selected]
shows: ["Warning: The canary is failing to start: pod web-canary-", CrashLoopBackOff, exit code 1, "**What to do next**"]
hides: [back-off 40s]
