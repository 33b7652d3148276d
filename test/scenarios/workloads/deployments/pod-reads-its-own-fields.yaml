scenario: pods that read their name, limits and labels through the downward API are promoted
source: https://github.com/argoproj/argo-rollouts/issues/3065
base: [deployment, service, ingress, auto-metrics]
users: ingress/web
ends: promoted completed
rules: [preset-auto-selected, router-end-of-life]
---
kind: Deployment
spec:
  template:
    spec:
      volumes:
        - name: info
          downwardAPI: { items: [{ path: labels, fieldRef: { fieldPath: metadata.labels } }] }
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
          resources: { limits: { cpu: "1", memory: 256Mi } }
          volumeMounts: [{ name: info, mountPath: /etc/info }]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: GOMEMLIMIT, valueFrom: { resourceFieldRef: { resource: limits.memory } } }
---
kind: Ingress
spec:
  rules:
    - host: web.example
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
