scenario: one of three components behind an Ingress with many paths of every path type is promoted
source: https://github.com/BerriAI/litellm/pull/35700
with:
  image: ghcr.io/acme/llm-gateway:2
  deployment: llm-gateway
  route: nginx/llm
ends: promoted completed
rules: [helm-managed, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: llm-gateway
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: llm, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: llm
      app.kubernetes.io/instance: llm
      app.kubernetes.io/component: gateway
  template:
    metadata:
      labels:
        app.kubernetes.io/name: llm
        app.kubernetes.io/instance: llm
        app.kubernetes.io/component: gateway
    spec:
      containers:
        - name: gateway
          image: ghcr.io/acme/llm-gateway:1
          ports: [{ name: http, containerPort: 4000 }]
---
apiVersion: v1
kind: Service
metadata: { name: llm-gateway }
spec:
  selector:
    app.kubernetes.io/name: llm
    app.kubernetes.io/instance: llm
    app.kubernetes.io/component: gateway
  ports: [{ name: http, port: 4000, targetPort: http }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: llm-backend
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: llm, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: llm
      app.kubernetes.io/instance: llm
      app.kubernetes.io/component: backend
  template:
    metadata:
      labels:
        app.kubernetes.io/name: llm
        app.kubernetes.io/instance: llm
        app.kubernetes.io/component: backend
    spec:
      containers:
        - name: backend
          image: ghcr.io/acme/llm-backend:1
          ports: [{ name: http, containerPort: 4001 }]
---
apiVersion: v1
kind: Service
metadata: { name: llm-backend }
spec:
  selector:
    app.kubernetes.io/name: llm
    app.kubernetes.io/instance: llm
    app.kubernetes.io/component: backend
  ports: [{ name: http, port: 4001, targetPort: http }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: llm-ui
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: llm, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: llm
      app.kubernetes.io/instance: llm
      app.kubernetes.io/component: ui
  template:
    metadata:
      labels:
        app.kubernetes.io/name: llm
        app.kubernetes.io/instance: llm
        app.kubernetes.io/component: ui
    spec:
      containers: [{ name: ui, image: ghcr.io/acme/llm-ui:1, ports: [{ name: http, containerPort: 3000 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: llm-ui }
spec:
  selector:
    app.kubernetes.io/name: llm
    app.kubernetes.io/instance: llm
    app.kubernetes.io/component: ui
  ports: [{ name: http, port: 3000, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: llm }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - { path: /, pathType: Exact, backend: { service: { name: llm-ui, port: { number: 3000 } } } }
          - { path: /ui, pathType: Prefix, backend: { service: { name: llm-ui, port: { number: 3000 } } } }
          - path: /v1/chat
            pathType: Prefix
            backend: { service: { name: llm-gateway, port: { number: 4000 } } }
          - path: /v1/messages
            pathType: Prefix
            backend: { service: { name: llm-gateway, port: { number: 4000 } } }
          - path: /watsonx
            pathType: Prefix
            backend: { service: { name: llm-gateway, port: { number: 4000 } } }
          - path: /my-passthrough
            pathType: Prefix
            backend: { service: { name: llm-backend, port: { number: 4001 } } }
          - path: /brand.txt
            pathType: ImplementationSpecific
            backend: { service: { name: llm-ui, port: { number: 3000 } } }
          - path: /
            pathType: Prefix
            backend: { service: { name: llm-backend, port: { number: 4001 } } }
