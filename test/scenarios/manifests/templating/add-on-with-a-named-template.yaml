scenario: "an add-on manifest with a named pod template and no `replicas` is promoted with `route: replicas`"
source: kubernetes-sigs/metrics-server, manifests/base/deployment.yaml
with:
  manifest: components.yaml
  route: replicas
files:
  components.yaml: |
    apiVersion: v1
    kind: ServiceAccount
    metadata: { name: metrics-server }
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: metrics-server }
    spec:
      selector: { k8s-app: metrics-server }
      ports: [{ name: https, port: 443, targetPort: main-port }]
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: metrics-server }
    spec:
      strategy: { rollingUpdate: { maxUnavailable: 0 } }
      selector: { matchLabels: { k8s-app: metrics-server } }
      template:
        metadata: { name: metrics-server, labels: { k8s-app: metrics-server } }
        spec:
          serviceAccountName: metrics-server
          nodeSelector: { kubernetes.io/os: linux }
          volumes: [{ name: tmp-dir, emptyDir: {} }]
          containers:
            - name: metrics-server
              image: registry.k8s.io/metrics-server/metrics-server:v0.7.2
              ports: [{ name: main-port, containerPort: 4443 }]
              readinessProbe: { httpGet: { path: /healthz, port: main-port, scheme: HTTPS } }
              volumeMounts: [{ name: tmp-dir, mountPath: /tmp }]
    ---
    apiVersion: apiregistration.k8s.io/v1
    kind: APIService
    metadata: { name: v1beta1.metrics.k8s.io }
    spec:
      group: metrics.k8s.io
      version: v1beta1
      service: { name: metrics-server, namespace: shop }
users: service/metrics-server
ends: promoted completed
rules: [manifest-uncompared-objects]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: metrics-server }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: metrics-server }
spec:
  strategy: { rollingUpdate: { maxUnavailable: 0 } }
  selector: { matchLabels: { k8s-app: metrics-server } }
  template:
    metadata: { name: metrics-server, labels: { k8s-app: metrics-server } }
    spec:
      serviceAccountName: metrics-server
      nodeSelector: { kubernetes.io/os: linux }
      volumes: [{ name: tmp-dir, emptyDir: {} }]
      containers:
        - name: metrics-server
          image: registry.k8s.io/metrics-server/metrics-server:v0.7.1
          ports: [{ name: main-port, containerPort: 4443 }]
          readinessProbe: { httpGet: { path: /healthz, port: main-port, scheme: HTTPS } }
          volumeMounts: [{ name: tmp-dir, mountPath: /tmp }]
---
apiVersion: v1
kind: Service
metadata: { name: metrics-server }
spec:
  selector: { k8s-app: metrics-server }
  ports: [{ name: https, port: 443, targetPort: main-port }]
