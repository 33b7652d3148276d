scenario: an ALB Ingress with no action and with `app_cookie` stickiness is rejected with both errors at once
source: ABDULRAFEEQ70/School_SaaS, k8s/base
with:
  image: 123456789012.dkr.ecr.us-east-1.amazonaws.com/school:4f2a9c1
  deployment: web
ends: rejected route-unsupported
rules: [alb-app-cookie, alb-no-action, bypass-service, image-stable-mutable-tag]
shows: [alb.ingress.kubernetes.io/actions.web-internal, app_cookie]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app: school, component: app, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
  template:
    metadata:
      labels: {app: school, component: app, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize,
        version: v1}
      annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '5000', prometheus.io/path: /metrics}
    spec:
      containers:
      - name: app
        image: 123456789012.dkr.ecr.us-east-1.amazonaws.com/school:latest
        ports:
        - {name: http, containerPort: 5000}
        readinessProbe:
          httpGet: {path: /ready, port: 5000}
          initialDelaySeconds: 10
        lifecycle:
          preStop:
            exec:
              command: [sleep, '15']
      serviceAccountName: web
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels: {app: school}
              topologyKey: kubernetes.io/hostname
---
apiVersion: v1
kind: Service
metadata:
  name: web-public
  labels: {app: school, component: app, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
  annotations: {service.beta.kubernetes.io/aws-load-balancer-type: nlb}
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  sessionAffinity: ClientIP
  selector: {app: school, component: app, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
  ports:
  - {name: http, port: 80, targetPort: 5000}
  - {name: https, port: 443, targetPort: 5000}
---
apiVersion: v1
kind: Service
metadata:
  name: web-internal
  labels: {app: school, component: app, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
spec:
  selector: {app: school, component: app, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
  ports:
  - {name: http, port: 5000, targetPort: 5000}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  replicas: 1
  selector:
    matchLabels: {app: db, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
  template:
    metadata:
      labels: {app: db, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
    spec:
      containers:
      - name: db
        image: postgres:15
        ports:
        - {containerPort: 5432}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  selector: {app: db, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
  ports:
  - {port: 5432, targetPort: 5432}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 3
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
  - type: Resource
    resource:
      name: memory
      target: {type: Utilization, averageUtilization: 75}
  behavior:
    scaleDown:
      stabilizationWindowSeconds: 300
      selectPolicy: Min
      policies:
      - {type: Percent, value: 10, periodSeconds: 60}
    scaleUp:
      stabilizationWindowSeconds: 0
      policies:
      - {type: Pods, value: 4, periodSeconds: 30}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 2
  selector:
    matchLabels: {app: school, component: app, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {kubernetes.io/ingress.class: alb, alb.ingress.kubernetes.io/scheme: internet-facing, alb.ingress.kubernetes.io/target-type: ip,
    alb.ingress.kubernetes.io/listen-ports: '[{"HTTPS":443},{"HTTP":80}]', alb.ingress.kubernetes.io/ssl-redirect: '443',
    alb.ingress.kubernetes.io/target-group-attributes: 'stickiness.enabled=true,stickiness.type=app_cookie,stickiness.app_cookie.duration_seconds=10800'}
spec:
  rules:
  - host: api.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web-internal
            port: {number: 5000}
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web-internal
            port: {number: 5000}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec:
  podSelector:
    matchLabels: {app: school, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
  policyTypes: [Ingress, Egress]
  ingress:
  - ports:
    - {port: 5000}
  egress:
  - ports:
    - {port: 53, protocol: UDP}
    - {port: 53, protocol: TCP}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db}
spec:
  podSelector:
    matchLabels: {app: db, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector:
        matchLabels: {app: school, app.kubernetes.io/name: school, app.kubernetes.io/instance: school, app.kubernetes.io/managed-by: kustomize}
    ports:
    - {port: 5432}
