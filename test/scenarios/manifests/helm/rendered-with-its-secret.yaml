scenario: a bad version from a chart that includes its Secret is rolled back without printing the password
source: apache/superset, helm/superset/templates/deployment.yaml
base: [auto-metrics]
with:
  manifest: rendered.yaml
  deployment: shop-web
  namespace: shop
  interval: 30s
files:
  rendered.yaml: |
    ---
    # Source: web/templates/secret.yaml
    apiVersion: v1
    kind: Secret
    metadata:
      name: shop-env
    stringData:
      DB_HOST: db.example
      DB_PORT: '5432'
      DB_PASS: made-up-pass-7741
    ---
    # Source: web/templates/service.yaml
    apiVersion: v1
    kind: Service
    metadata:
      name: shop-web
    spec:
      selector:
        app: web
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
      name: shop-web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
          release: shop
      template:
        metadata:
          labels:
            app: web
            release: shop
          annotations:
            checksum/app_config.py: fe98dc76fe98dc76fe98dc76fe98dc76fe98dc76fe98dc76fe98dc76fe98dc76
            force-reload: xfe98
        spec:
          containers:
          - name: web
            image: registry.example/web:2-bad50
            ports:
            - name: http
              containerPort: 8080
            command:
            - /bin/sh
            - -c
            - . /app/boot.sh; exec serve --port ${WEB_PORT}
            env:
            - name: WEB_PORT
              value: '8080'
            envFrom:
            - secretRef:
                name: shop-env
          securityContext:
            runAsUser: 0
          initContainers:
          - name: wait
            image: registry.example/web:wait-tool
            command:
            - /bin/sh
            - -c
            - wait-for "$DB_HOST:$DB_PORT"
            envFrom:
            - secretRef:
                name: shop-env
    ---
    # Source: web/templates/ingress.yaml
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata:
      name: shop-web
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
                port:
                  number: 80
users: ingress/shop-web
ends: rolled-back metric-failed
rules: [helm-managed, manifest-uncompared-objects, preset-auto-selected, router-end-of-life]
hides: [made-up-pass-7741]
---
apiVersion: v1
kind: Secret
metadata: {name: shop-env}
stringData: {DB_HOST: db.example, DB_PORT: '5432', DB_PASS: made-up-pass-7741}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-web
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web, release: shop}
  template:
    metadata:
      labels: {app: web, release: shop}
      annotations: {checksum/app_config.py: ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34, force-reload: xab12}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
        command: [/bin/sh, -c, '. /app/boot.sh; exec serve --port ${WEB_PORT}']
        env:
        - {name: WEB_PORT, value: '8080'}
        envFrom:
        - secretRef: {name: shop-env}
      securityContext: {runAsUser: 0}
      initContainers:
      - name: wait
        image: registry.example/web:wait-tool
        command: [/bin/sh, -c, 'wait-for "$DB_HOST:$DB_PORT"']
        envFrom:
        - secretRef: {name: shop-env}
---
apiVersion: v1
kind: Service
metadata: {name: shop-web}
spec:
  selector: {app: web, release: shop}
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
