scenario: preferred pod anti-affinity gets no warning, and the release is promoted
source: https://github.com/fluxcd/flagger/issues/804
base: [deployment, service, httproute]
ends: promoted completed
hides: ['podAntiAffinity']
---
kind: Deployment
spec:
  template:
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector: { matchExpressions: [{ key: app, operator: In, values: [web, search] }] }
                topologyKey: kubernetes.io/hostname
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Node
metadata: { name: node-1, labels: { kubernetes.io/hostname: node-1 } }
status: { conditions: [{ type: Ready, status: "True" }] }
