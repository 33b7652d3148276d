scenario: "a k8s-deploy manifest without replicas or ports is promoted with `image` and `route: replicas`"
source: AceHardwareTest/safe-settings, .github/workflows/deploy-k8s.yml
with:
  image: docker.io/acme/settings:0.1.0-rc.30
  manifest: |
    settings.yaml
  namespace: default
  route: replicas
files:
  settings.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: settings}
    spec:
      strategy:
        type: RollingUpdate
        rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}
      selector:
        matchLabels: {app: settings}
      template:
        metadata:
          labels: {app: settings}
        spec:
          containers:
          - name: settings
            image: docker.io/acme/settings:0.1.0-rc.29
            envFrom:
            - secretRef: {name: web}
ends: promoted completed
---
apiVersion: v1
kind: Namespace
metadata: {name: default}
---
apiVersion: v1
kind: Secret
metadata: {name: web, namespace: default}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: settings, namespace: default}
spec:
  replicas: 1
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}
  selector:
    matchLabels: {app: settings}
  template:
    metadata:
      labels: {app: settings}
    spec:
      containers:
      - name: settings
        image: docker.io/acme/settings:0.1.0-rc.29
        envFrom:
        - secretRef: {name: web}
