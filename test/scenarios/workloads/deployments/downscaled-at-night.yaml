scenario: a Deployment that kube-downscaler has scaled to zero is rejected, and the error names the downscaler
source: https://github.com/hjacobs/kube-downscaler/issues/87
base: [deployment, service, httproute]
ends: rejected stable-not-healthy
rules: [stable-zero-replicas]
shows: [downscaler]
---
kind: Deployment
metadata: { annotations: { downscaler/uptime: "Mon-Fri 07:00-19:00 Europe/Berlin", downscaler/original-replicas: "2" } }
spec:
  replicas: 0
