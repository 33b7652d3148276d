scenario: a static file server with the Recreate strategy is rejected, and the error suggests RollingUpdate
source: 5stackgg/5stack-example-plugin, k8s/base/deployment.yaml
base: [deployment, service, ingress]
ends: rejected unsafe-strategy
rules: [strategy-recreate, image-stable-mutable-tag, router-end-of-life]
shows: [Recreate, RollingUpdate, "503"]
hides: ["allow: Recreate"]
---
kind: Deployment
spec:
  strategy: {type: Recreate}
  template:
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:latest
        ports:
        - {name: http, containerPort: 80}
        imagePullPolicy: Always
