scenario: a frontend in an ALB IngressGroup without an action is rejected, and the error shows the action to add
source: 31RahulPatel/fintech-app, k8s/base
with:
  image: ghcr.io/acme/web:2
  deployment: frontend
  route: alb/front
ends: rejected route-unsupported
rules: [alb-no-action, alb-ingress-group]
shows: [alb.ingress.kubernetes.io/actions.frontend, use-annotation]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: frontend}
spec:
  replicas: 2
  selector:
    matchLabels: {app: frontend, app.kubernetes.io/name: bank, app.kubernetes.io/managed-by: kustomize}
  template:
    metadata:
      labels: {app: frontend, app.kubernetes.io/name: bank, app.kubernetes.io/managed-by: kustomize, tier: frontend}
    spec:
      containers:
      - name: frontend
        image: ghcr.io/acme/web:1
        ports:
        - {containerPort: 80}
        readinessProbe:
          httpGet: {path: /ready, port: 80}
          initialDelaySeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: frontend
  labels: {app.kubernetes.io/name: bank, app.kubernetes.io/managed-by: kustomize}
spec:
  selector: {app: frontend, app.kubernetes.io/name: bank, app.kubernetes.io/managed-by: kustomize}
  ports:
  - {port: 80, targetPort: 80}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: gateway}
spec:
  replicas: 1
  selector:
    matchLabels: {app: gateway, app.kubernetes.io/name: bank, app.kubernetes.io/managed-by: kustomize}
  template:
    metadata:
      labels: {app: gateway, app.kubernetes.io/name: bank, app.kubernetes.io/managed-by: kustomize}
    spec:
      containers:
      - name: gateway
        image: ghcr.io/acme/gateway:1
        ports:
        - {containerPort: 3000}
---
apiVersion: v1
kind: Service
metadata: {name: gateway}
spec:
  selector: {app: gateway, app.kubernetes.io/name: bank, app.kubernetes.io/managed-by: kustomize}
  ports:
  - {port: 3000, targetPort: 3000}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: frontend}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: frontend}
  minReplicas: 2
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  annotations: {kubernetes.io/ingress.class: alb, alb.ingress.kubernetes.io/scheme: internet-facing, alb.ingress.kubernetes.io/target-type: ip,
    alb.ingress.kubernetes.io/listen-ports: '[{"HTTPS":443},{"HTTP":80}]', alb.ingress.kubernetes.io/ssl-redirect: '443',
    alb.ingress.kubernetes.io/group.name: bank, alb.ingress.kubernetes.io/group.order: '100', alb.ingress.kubernetes.io/success-codes: '200,301,302'}
spec:
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: frontend
            port: {number: 80}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: api
  annotations: {kubernetes.io/ingress.class: alb, alb.ingress.kubernetes.io/scheme: internet-facing, alb.ingress.kubernetes.io/target-type: ip,
    alb.ingress.kubernetes.io/listen-ports: '[{"HTTPS":443},{"HTTP":80}]', alb.ingress.kubernetes.io/ssl-redirect: '443',
    alb.ingress.kubernetes.io/group.name: bank, alb.ingress.kubernetes.io/group.order: '200'}
spec:
  rules:
  - host: api.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: gateway
            port: {number: 3000}
