scenario: a manifest for kube-system that includes a token Secret is promoted in that namespace
source: kubernetes-sigs/headlamp, kubernetes-headlamp.yaml
with:
  manifest: headlamp.yaml
  image: ghcr.io/headlamp-k8s/headlamp:v0.30.0
  namespace: kube-system
  route: replicas
files:
  headlamp.yaml: |
    apiVersion: v1
    kind: Service
    metadata: { name: headlamp, namespace: kube-system }
    spec: { selector: { k8s-app: headlamp }, ports: [{ port: 80, targetPort: 4466 }] }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: headlamp, namespace: kube-system }
    spec:
      replicas: 1
      selector: { matchLabels: { k8s-app: headlamp } }
      template:
        metadata: { labels: { k8s-app: headlamp } }
        spec:
          nodeSelector: { kubernetes.io/os: linux }
          containers:
            - name: headlamp
              image: "ghcr.io/headlamp-k8s/headlamp:latest"
              ports: [{ name: http, containerPort: 4466 }, { name: metrics, containerPort: 9090 }]
              readinessProbe: { httpGet: { path: /, port: 4466 }, initialDelaySeconds: 30 }
    ---
    apiVersion: v1
    kind: Secret
    metadata: { name: headlamp-admin, namespace: kube-system, annotations: { kubernetes.io/service-account.name: headlamp-admin } }
    type: kubernetes.io/service-account-token
ends: promoted completed
rules: [manifest-uncompared-objects]
---
apiVersion: v1
kind: Namespace
metadata: { name: kube-system }
---
apiVersion: v1
kind: Service
metadata: { name: headlamp, namespace: kube-system }
spec: { selector: { k8s-app: headlamp }, ports: [{ port: 80, targetPort: 4466 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: headlamp, namespace: kube-system }
spec:
  replicas: 1
  selector: { matchLabels: { k8s-app: headlamp } }
  template:
    metadata: { labels: { k8s-app: headlamp } }
    spec:
      nodeSelector: { kubernetes.io/os: linux }
      containers:
        - name: headlamp
          image: "ghcr.io/headlamp-k8s/headlamp:latest"
          ports: [{ name: http, containerPort: 4466 }, { name: metrics, containerPort: 9090 }]
          readinessProbe: { httpGet: { path: /, port: 4466 }, initialDelaySeconds: 30 }
