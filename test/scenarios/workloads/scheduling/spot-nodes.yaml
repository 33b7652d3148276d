scenario: pods on spot nodes, spread across zones by pod template hash, are promoted
source: https://github.com/Unleash/helm-charts/pull/160
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      nodeSelector: { cloud.google.com/gke-spot: "true" }
      tolerations: [{ key: cloud.google.com/gke-spot, operator: Equal, value: "true", effect: NoSchedule }]
      terminationGracePeriodSeconds: 25
      topologySpreadConstraints:
        - { maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: web } }, matchLabelKeys: [pod-template-hash] }
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }], lifecycle: { preStop: { exec: { command: [sleep, "15"] } } } }
