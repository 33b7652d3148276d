scenario: a classless Ingress with F5 annotations is skipped by route discovery, and the error suggests a VirtualServer
source: https://github.com/nginx/kubernetes-ingress/issues/533
with:
  image: ghcr.io/acme/my-app:2
  deployment: my-app
ends: rejected route-not-found
rules: [route-none-found]
shows: [VirtualServer]
hides: ["route: nginx/my-app-ingress"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: my-app }
spec:
  replicas: 2
  selector: { matchLabels: { app: my-app } }
  template:
    metadata: { labels: { app: my-app } }
    spec:
      containers:
        - name: my-app
          image: "ghcr.io/acme/my-app:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: my-nodeport-service }
spec: { type: NodePort, selector: { app: my-app }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: my-app-ingress, annotations: { nginx.org/rewrites: serviceName=my-nodeport-service rewrite=/, nginx.org/ssl-services: my-nodeport-service } }
spec:
  tls: [{ hosts: [shop.example], secretName: my-cert }]
  rules:
    - host: shop.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: my-nodeport-service, port: { number: 80 } } } }] }
