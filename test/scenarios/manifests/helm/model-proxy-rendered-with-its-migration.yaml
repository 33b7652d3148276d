scenario: a rendered chart with an empty `envFrom`, an overridden env variable and a migration Job is promoted
source: BerriAI/litellm, deploy/charts/litellm-helm/templates/deployment.yaml
with:
  manifest: rendered.yaml
files:
  rendered.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata: { name: litellm-config }
    data: { config.yaml: "model_list: []" }
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: litellm }
    spec:
      selector: { app.kubernetes.io/name: litellm, app.kubernetes.io/instance: litellm }
      ports: [{ name: http, port: 4000, targetPort: http }]
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: litellm, annotations: {} }
    spec:
      replicas: 1
      selector: { matchLabels: { app.kubernetes.io/name: litellm, app.kubernetes.io/instance: litellm } }
      template:
        metadata:
          annotations: { checksum/config: ab12 }
          labels:
            app.kubernetes.io/name: litellm
            app.kubernetes.io/instance: litellm
            helm.sh/chart: litellm-helm-0.4.5
            app.kubernetes.io/version: main-v1.75.0
        spec:
          securityContext: {}
          terminationGracePeriodSeconds: 90
          volumes:
            - name: config
              configMap: { name: litellm-config, items: [{ key: config.yaml, path: config.yaml }] }
          containers:
            - name: litellm
              image: ghcr.io/berriai/litellm-database:main-v1.75.0
              ports: [{ name: http, containerPort: 4000 }]
              env:
                - name: PROXY_MASTER_KEY
                  valueFrom: { secretKeyRef: { name: litellm-masterkey, key: masterkey } }
                - { name: DATABASE_URL, value: postgresql://$(DATABASE_HOST)/$(DATABASE_NAME) }
                - { name: DISABLE_SCHEMA_UPDATE, value: "false" }
                - { name: DISABLE_SCHEMA_UPDATE, value: "true" }
              startupProbe: { httpGet: { path: /health/readiness, port: http }, failureThreshold: 30, periodSeconds: 10 }
              volumeMounts: [{ name: config, mountPath: /etc/litellm/config.yaml, subPath: config.yaml }]
              envFrom: null
    ---
    apiVersion: batch/v1
    kind: Job
    metadata: { name: litellm-migrations }
    spec:
      template:
        spec:
          restartPolicy: OnFailure
          containers: [{ name: migrate, image: ghcr.io/berriai/litellm-database:main-v1.75.0 }]
users: ingress/litellm
ends: promoted completed
rules: [helm-managed, manifest-env-reference, manifest-uncompared-objects, router-end-of-life]
shows: [Job]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: litellm
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: litellm, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: litellm, app.kubernetes.io/instance: litellm } }
  template:
    metadata:
      annotations: { checksum/config: ab12 }
      labels:
        app.kubernetes.io/name: litellm
        app.kubernetes.io/instance: litellm
        helm.sh/chart: litellm-helm-0.4.4
        app.kubernetes.io/version: main-v1.74.0
    spec:
      securityContext: {}
      terminationGracePeriodSeconds: 90
      volumes:
        - name: config
          configMap: { name: litellm-config, items: [{ key: config.yaml, path: config.yaml }] }
      containers:
        - name: litellm
          image: ghcr.io/berriai/litellm-database:main-v1.74.0
          ports: [{ name: http, containerPort: 4000 }]
          env:
            - name: PROXY_MASTER_KEY
              valueFrom: { secretKeyRef: { name: litellm-masterkey, key: masterkey } }
            - { name: DATABASE_URL, value: postgresql://$(DATABASE_HOST)/$(DATABASE_NAME) }
            - { name: DISABLE_SCHEMA_UPDATE, value: "false" }
            - { name: DISABLE_SCHEMA_UPDATE, value: "true" }
          startupProbe: { httpGet: { path: /health/readiness, port: http }, failureThreshold: 30, periodSeconds: 10 }
          volumeMounts: [{ name: config, mountPath: /etc/litellm/config.yaml, subPath: config.yaml }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: litellm-config }
data: { config.yaml: "model_list: []" }
---
apiVersion: v1
kind: Secret
metadata: { name: litellm-masterkey }
data: { masterkey: c2stZXhhbXBsZQ== }
---
apiVersion: v1
kind: Service
metadata: { name: litellm }
spec:
  selector: { app.kubernetes.io/name: litellm, app.kubernetes.io/instance: litellm }
  ports: [{ name: http, port: 4000, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: litellm }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - path: /
            pathType: ImplementationSpecific
            backend: { service: { name: litellm, port: { number: 4000 } } }
