scenario: "a rendered chart with a web server and a scheduler pauses at `until: promotion`, for `helm upgrade` to finish"
source: apache/airflow, chart/templates/webserver/webserver-deployment.yaml
base: [auto-metrics]
with:
  manifest: rendered.yaml
  deployment: shop-web
  namespace: shop
  until: promotion
files:
  rendered.yaml: |
    ---
    # Source: web/templates/service.yaml
    apiVersion: v1
    kind: Service
    metadata:
      name: shop-web
    spec:
      selector:
        tier: flows
        component: webserver
        release: shop
      ports:
      - name: http
        port: 80
        targetPort: http
    ---
    # Source: web/templates/deployment.yaml
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: shop-scheduler
    spec:
      replicas: 2
      selector:
        matchLabels:
          tier: flows
          component: scheduler
          release: shop
      template:
        metadata:
          labels:
            tier: flows
            component: scheduler
            release: shop
        spec:
          containers:
          - name: scheduler
            image: registry.example/web:2
            ports: []
    ---
    # Source: web/templates/deployment.yaml
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: shop-web
    spec:
      replicas: 1
      strategy:
        type: RollingUpdate
        rollingUpdate:
          maxSurge: 1
          maxUnavailable: 0
      selector:
        matchLabels:
          tier: flows
          component: webserver
          release: shop
      template:
        metadata:
          labels:
            tier: flows
            component: webserver
            release: shop
        spec:
          containers:
          - name: webserver
            image: registry.example/web:2
            ports:
            - name: http
              containerPort: 8080
            envFrom: []
          nodeSelector: {}
          tolerations: []
          topologySpreadConstraints: []
          initContainers:
          - name: wait-for-migrations
            image: registry.example/web:2
            args:
            - db
            - check
users: ingress/shop-web
ends: paused paused
rules: [helm-managed, manifest-unreleased-objects, preset-auto-selected, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-web
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {tier: flows, component: webserver, release: shop}
  template:
    metadata:
      labels: {tier: flows, component: webserver, release: shop}
    spec:
      containers:
      - name: webserver
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
        envFrom: []
      nodeSelector: {}
      tolerations: []
      topologySpreadConstraints: []
      initContainers:
      - name: wait-for-migrations
        image: registry.example/web:1
        args: [db, check]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-scheduler
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {tier: flows, component: scheduler, release: shop}
  template:
    metadata:
      labels: {tier: flows, component: scheduler, release: shop}
    spec:
      containers:
      - name: scheduler
        image: registry.example/web:1
        ports: []
---
apiVersion: v1
kind: Service
metadata: {name: shop-web}
spec:
  selector: {tier: flows, component: webserver, release: shop}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop-web}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: ImplementationSpecific
        backend:
          service:
            name: shop-web
            port: {number: 80}
