scenario: "a gateway is promoted with `route: replicas`, with a warning that its init container keeps the old image"
source: Kong/charts, charts/kong
with:
  image: gate:3.10
  deployment: web
  route: replicas
ends: promoted completed
rules: [image-container-left-behind, autoscaler-frozen, helm-managed]
shows: ['clear-pid=IMAGE']
hides: ['proxy=IMAGE clear-pid']
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: kube-root-ca.crt}
data: {MODE: live}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: app}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: app, helm.sh/chart: web-1.4.0,
        app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm, app: web, version: '3.9'}
      annotations: {kuma.io/gateway: enabled, kuma.io/service-account-token-volume: token}
    spec:
      containers:
      - name: proxy
        image: gate:3.9
        ports:
        - {name: proxy, containerPort: 8000}
        - {name: proxy-tls, containerPort: 8443}
        - {name: status, containerPort: 8100}
        readinessProbe:
          httpGet: {path: /ready, port: 8000}
          initialDelaySeconds: 5
        lifecycle:
          preStop:
            exec:
              command: [gate, quit, --wait=15]
      serviceAccountName: web
      automountServiceAccountToken: false
      initContainers:
      - name: clear-pid
        image: gate:3.9
        command: [rm, -rf, /run/pids]
      volumes:
      - name: tmp
        emptyDir: {sizeLimit: 1Gi}
      - name: token
        projected:
          sources:
          - serviceAccountToken: {path: token}
          - configMap: {name: kube-root-ca.crt}
---
apiVersion: v1
kind: Service
metadata:
  name: web-manager
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: app}
  ports:
  - {name: manager, port: 8002, targetPort: 8002}
  - {name: manager-tls, port: 8445, targetPort: 8445}
---
apiVersion: v1
kind: Service
metadata:
  name: web-proxy
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm, enable-metrics: 'true'}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  type: LoadBalancer
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: app}
  ports:
  - {name: proxy, port: 80, targetPort: 8000}
  - {name: proxy-tls, port: 443, targetPort: 8443}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  maxUnavailable: 50%
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: app, helm.sh/chart: web-1.4.0,
      app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: web
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 5
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  jobLabel: shop
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
      app.kubernetes.io/managed-by: Helm, enable-metrics: 'true'}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - {targetPort: status}
