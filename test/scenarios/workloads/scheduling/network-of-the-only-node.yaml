scenario: a `hostNetwork` pod on a single-node cluster is rejected, and the error names its port
source: https://github.com/newrelic/nri-kubernetes/issues/356
base: [deployment, service, httproute]
ends: rejected unsafe-strategy
rules: [host-port]
shows: ["8080", "allow: hostPort"]
---
kind: Deployment
spec:
  replicas: 1
  template:
    spec:
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Node
metadata: { name: node-1, labels: { kubernetes.io/hostname: node-1 } }
status: { conditions: [{ type: Ready, status: "True" }] }
