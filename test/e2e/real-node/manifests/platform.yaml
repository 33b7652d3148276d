# Traefik and Prometheus as pods. Prometheus finds pods by their annotations. cluster.ts fills in the ${…}.
apiVersion: v1
kind: Namespace
metadata: { name: canary-e2e }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: platform, namespace: canary-e2e }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: canary-e2e }
rules:
  - { apiGroups: [""], resources: [namespaces, pods, services, secrets, configmaps], verbs: [get, list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
  - { apiGroups: [gateway.networking.k8s.io], resources: ["*"], verbs: [get, list, watch, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: canary-e2e }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: canary-e2e }
subjects: [{ kind: ServiceAccount, name: platform, namespace: canary-e2e }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: prometheus, namespace: canary-e2e }
data:
  prometheus.yml: |
    global: { scrape_interval: 15s }
    scrape_configs:
      - job_name: kubernetes-pods
        kubernetes_sd_configs: [{ role: pod }]
        relabel_configs:
          - { source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape], action: keep, regex: "true" }
          - { source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path], regex: (.+), target_label: __metrics_path__ }
          - { source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port], regex: "(.+);(.+)", replacement: "$1:$2", target_label: __address__ }
          - { action: labelmap, regex: __meta_kubernetes_pod_label_(.+) }
          - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
          - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
          - { source_labels: [__meta_kubernetes_pod_phase], regex: Pending|Succeeded|Failed|Completed, action: drop }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: prometheus, namespace: canary-e2e }
spec:
  selector: { matchLabels: { app: prometheus } }
  template:
    metadata: { labels: { app: prometheus } }
    spec:
      serviceAccountName: platform
      containers:
        - name: prometheus
          image: ${prometheus}
          args: [prometheus, --config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/tmp/data]
          readinessProbe: { httpGet: { path: /-/ready, port: 9090 }, periodSeconds: 2 }
          resources: { requests: { cpu: 100m } }
          volumeMounts: [{ name: config, mountPath: /etc/prometheus }]
      volumes: [{ name: config, configMap: { name: prometheus } }]
---
apiVersion: v1
kind: Service
metadata: { name: prometheus, namespace: canary-e2e }
spec: { selector: { app: prometheus }, ports: [{ port: 9090 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: traefik, namespace: canary-e2e }
spec:
  selector: { matchLabels: { app: traefik } }
  template:
    metadata:
      labels: { app: traefik }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "9100" }
    spec:
      serviceAccountName: platform
      containers:
        - name: traefik
          image: ${traefik}
          args: # the providers' throttle is left at its default, 2 s
            - traefik
            - --entrypoints.web.address=:8000
            - --entrypoints.metrics.address=:9100
            - --metrics.prometheus.entrypoint=metrics
            - --providers.file.filename=/tls/store.yaml
            - --providers.kubernetesgateway=true
            - --providers.kubernetesgateway.labelselector=canary-e2e
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
          readinessProbe: { tcpSocket: { port: 8000 }, periodSeconds: 2 }
          resources: { requests: { cpu: 200m } }
---
apiVersion: v1
kind: Service
metadata: { name: traefik, namespace: canary-e2e }
spec: { selector: { app: traefik }, ports: [{ port: 80, targetPort: 8000 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: { name: canary-e2e, labels: { canary-e2e: "true" } }
spec: { controllerName: traefik.io/gateway-controller }
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: web, namespace: canary-e2e }
spec:
  gatewayClassName: canary-e2e
  listeners: [{ name: web, port: 8000, protocol: HTTP, allowedRoutes: { namespaces: { from: All } } }]
