scenario: a relay installed as a Helm hook, with an init container of the same image and regex paths, is promoted
source: sentry-kubernetes/charts, charts/sentry/templates/relay/deployment-relay.yaml
with:
  image: |
    sentry-relay=getsentry/relay:25.7.0
    sentry-relay-init=getsentry/relay:25.7.0
  deployment: sentry-relay
ends: promoted completed
rules: [helm-managed, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: sentry-relay
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations:
    meta.helm.sh/release-name: sentry
    meta.helm.sh/release-namespace: shop
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "25"
spec:
  replicas: 1
  selector: { matchLabels: { app: sentry, release: sentry, role: relay } }
  template:
    metadata: { labels: { app: sentry, release: sentry, role: relay } }
    spec:
      initContainers: [{ name: sentry-relay-init, image: getsentry/relay:25.6.0, args: [credentials, generate] }]
      volumes: [{ name: config, configMap: { name: sentry-relay } }]
      containers: [{ name: sentry-relay, image: getsentry/relay:25.6.0, ports: [{ containerPort: 3000 }] }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: sentry-relay }
data: { config.yml: "relay: {}" }
---
apiVersion: v1
kind: Service
metadata: { name: sentry-relay }
spec:
  selector: { app: sentry, release: sentry, role: relay }
  ports: [{ name: http, port: 3000, targetPort: 3000 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: sentry-web }
spec:
  replicas: 1
  selector: { matchLabels: { app: sentry, release: sentry, role: web } }
  template:
    metadata: { labels: { app: sentry, release: sentry, role: web } }
    spec:
      containers:
        - name: sentry-web
          image: getsentry/sentry:25.6.0
          ports: [{ name: http, containerPort: 9000 }]
---
apiVersion: v1
kind: Service
metadata: { name: sentry-web }
spec:
  selector: { app: sentry, release: sentry, role: web }
  ports: [{ name: http, port: 9000, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: sentry, annotations: { nginx.ingress.kubernetes.io/use-regex: "true" } }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - path: /api/store
            pathType: ImplementationSpecific
            backend: { service: { name: sentry-relay, port: { number: 3000 } } }
          - path: /api/[1-9][0-9]*/(.*)
            pathType: ImplementationSpecific
            backend: { service: { name: sentry-relay, port: { number: 3000 } } }
          - path: /
            pathType: ImplementationSpecific
            backend: { service: { name: sentry-web, port: { number: 9000 } } }
