scenario: "a DNS server with one port number for UDP and TCP is promoted with `route: replicas`"
source: coredns/helm, charts/coredns/templates/deployment.yaml
with:
  image: registry.example/dns:2
  deployment: shop-dns
  namespace: shop
  route: replicas
  weights: 25, 50
ends: promoted completed
rules: [helm-managed]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-dns}
data: {Corefile: '.:53 { cache 30 }'}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-dns
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 3
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 1, maxSurge: 25%}
  selector:
    matchLabels: {app.kubernetes.io/name: dns, app.kubernetes.io/instance: shop, k8s-app: dns}
  template:
    metadata:
      labels: {app.kubernetes.io/name: dns, app.kubernetes.io/instance: shop, k8s-app: dns}
      annotations: {scheduler.alpha.kubernetes.io/critical-pod: ''}
    spec:
      containers:
      - name: dns
        image: registry.example/dns:1
        ports:
        - {name: udp-53, containerPort: 53, protocol: UDP}
        - {name: tcp-53, containerPort: 53, protocol: TCP}
      dnsPolicy: Default
      volumes:
      - name: config
        configMap:
          name: shop-dns
          items:
          - {key: Corefile, path: Corefile}
---
apiVersion: v1
kind: Service
metadata: {name: shop-dns}
spec:
  selector: {app.kubernetes.io/name: dns, app.kubernetes.io/instance: shop, k8s-app: dns}
  ports:
  - {name: udp-53, port: 53, protocol: UDP}
  - {name: tcp-53, port: 53, protocol: TCP}
