scenario: a Bitnami chart with anti-affinity, topology spread and a metrics sidecar is promoted
source: helm install, Bitnami's charts (nginx, wordpress)
with:
  image: |
    nginx=docker.io/bitnami/nginx:1.29.1
    preserve-logs-symlinks=docker.io/bitnami/nginx:1.29.1
  deployment: my-nginx
  copy: PodDisruptionBudget, NetworkPolicy
users: httproute/my-nginx
ends: promoted completed
rules: [bypass-load-balancer, helm-managed]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: my-nginx
  labels: { app.kubernetes.io/instance: my-nginx, app.kubernetes.io/managed-by: Helm, app.kubernetes.io/name: nginx, helm.sh/chart: nginx-22.0.0 }
  annotations: { meta.helm.sh/release-name: my-nginx, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 2
  revisionHistoryLimit: 10
  selector: { matchLabels: { app.kubernetes.io/instance: my-nginx, app.kubernetes.io/name: nginx } }
  template:
    metadata:
      labels: { app.kubernetes.io/instance: my-nginx, app.kubernetes.io/managed-by: Helm, app.kubernetes.io/name: nginx, app.kubernetes.io/version: 1.29.0, helm.sh/chart: nginx-22.0.0 }
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: { app.kubernetes.io/instance: my-nginx, app.kubernetes.io/name: nginx } }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector: { matchLabels: { app.kubernetes.io/instance: my-nginx } }
      initContainers: [{ name: preserve-logs-symlinks, image: "docker.io/bitnami/nginx:1.29.0" }]
      containers:
        - name: nginx
          image: docker.io/bitnami/nginx:1.29.0
          ports: [{ name: http, containerPort: 8080 }, { name: https, containerPort: 8443 }]
        - name: metrics
          image: docker.io/bitnami/nginx-exporter:1.4.2
          ports: [{ name: metrics, containerPort: 9113 }]
---
apiVersion: v1
kind: Service
metadata: { name: my-nginx }
spec:
  type: LoadBalancer
  externalTrafficPolicy: Cluster
  selector: { app.kubernetes.io/instance: my-nginx, app.kubernetes.io/name: nginx }
  ports: [{ name: http, port: 80, targetPort: http }, { name: https, port: 443, targetPort: https }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: my-nginx }
spec: { maxUnavailable: 1, selector: { matchLabels: { app.kubernetes.io/instance: my-nginx, app.kubernetes.io/name: nginx } } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: my-nginx }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/instance: my-nginx, app.kubernetes.io/name: nginx } }
  policyTypes: [Ingress, Egress]
  egress: [{}]
  ingress: [{ ports: [{ port: 8080 }, { port: 8443 }] }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: my-nginx }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: my-nginx, port: 80 }] }]
