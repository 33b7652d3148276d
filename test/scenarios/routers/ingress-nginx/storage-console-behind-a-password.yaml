scenario: a console with preferred pod anti-affinity, behind ingress-nginx basic authentication, is promoted
source: longhorn/longhorn, chart/templates/deployment-ui.yaml
with:
  image: longhornio/longhorn-ui:v1.9.1
  deployment: longhorn-ui
users: ingress/longhorn-ingress
ends: promoted completed
rules: [helm-managed, router-end-of-life]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: longhorn-ui }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: longhorn-ui
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: longhorn, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: longhorn-ui } }
  template:
    metadata:
      labels:
        app: longhorn-ui
        app.kubernetes.io/name: longhorn
        app.kubernetes.io/instance: longhorn
        app.kubernetes.io/version: v1.9.0
    spec:
      serviceAccountName: longhorn-ui
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchExpressions: [{ key: app, operator: In, values: [longhorn-ui] }] }
      containers:
        - name: longhorn-ui
          image: docker.io/longhornio/longhorn-ui:v1.9.0
          ports: [{ name: http, containerPort: 8000 }]
---
apiVersion: v1
kind: Service
metadata: { name: longhorn-frontend }
spec: { selector: { app: longhorn-ui }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: longhorn-ingress
  annotations:
    nginx.ingress.kubernetes.io/auth-type: basic
    nginx.ingress.kubernetes.io/auth-secret: basic-auth
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - path: /
            pathType: ImplementationSpecific
            backend: { service: { name: longhorn-frontend, port: { number: 80 } } }
