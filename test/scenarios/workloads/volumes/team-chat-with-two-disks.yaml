scenario: an app with two ReadWriteOnce volumes is rejected, and the errors name both claims
source: https://github.com/mattermost/mattermost-helm/blob/HEAD/charts/mattermost-team-edition/templates/deployment.yaml
with:
  image: registry.example/mattermost:10.2
  deployment: chat
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, helm-managed, router-end-of-life]
shows: [PersistentVolumeClaim/chat, PersistentVolumeClaim/chat-plugins]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: chat}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 4Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: chat-plugins}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 4Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: chat
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: chat, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: mattermost-team-edition, app.kubernetes.io/instance: chat, app.kubernetes.io/managed-by: Helm}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mattermost-team-edition, app.kubernetes.io/instance: chat, app.kubernetes.io/managed-by: Helm}
    spec:
      containers:
      - name: chat
        image: registry.example/mattermost:10.1
        ports:
        - {name: http, containerPort: 8065}
      initContainers:
      - {name: init-mysql, image: 'registry.example/curl:8'}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: chat}
      - name: plugins
        persistentVolumeClaim: {claimName: chat-plugins}
---
apiVersion: v1
kind: Service
metadata: {name: chat}
spec:
  selector: {app.kubernetes.io/name: mattermost-team-edition, app.kubernetes.io/instance: chat, app.kubernetes.io/managed-by: Helm}
  ports:
  - {name: http, port: 8065, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: chat}
spec:
  ingressClassName: nginx
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: chat
            port: {number: 8065}
