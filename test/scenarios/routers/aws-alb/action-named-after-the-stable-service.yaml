scenario: a release through an ALB action that is named after the stable Service, on port 443, is promoted
source: https://github.com/argoproj/argo-rollouts/issues/1640
with:
  image: ghcr.io/acme/app:2
  deployment: app
  route: alb/ingress
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: app }
spec:
  replicas: 2
  selector: { matchLabels: { app: app } }
  template:
    metadata: { labels: { app: app } }
    spec:
      containers:
        - name: app
          image: "ghcr.io/acme/app:1"
          ports: [{ containerPort: 8443 }]
---
apiVersion: v1
kind: Service
metadata: { name: stable-service }
spec: { type: NodePort, selector: { app: app }, ports: [{ port: 443, targetPort: 8443 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: ingress, annotations: { kubernetes.io/ingress.class: alb, alb.ingress.kubernetes.io/target-type: ip, alb.ingress.kubernetes.io/backend-protocol: HTTPS, alb.ingress.kubernetes.io/actions.stable-service: '{"Type":"forward","ForwardConfig":{"TargetGroups":[{"ServiceName":"stable-service","ServicePort":"443","Weight":100}]}}' } }
spec:
  rules:
    - host: shop.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: stable-service, port: { name: use-annotation } } } }] }
