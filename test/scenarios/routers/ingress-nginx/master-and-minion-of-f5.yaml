scenario: F5 mergeable Ingresses with the class `nginx` are rejected, and the error suggests a VirtualServer
source: https://github.com/nginx/kubernetes-ingress/issues/464
base: [deployment-own-registry, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: [VirtualServer]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: master
  annotations: {nginx.org/mergeable-ingress-type: master}
spec:
  ingressClassName: nginx
  rules:
  - {host: app.example.com}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-minion
  annotations: {nginx.org/mergeable-ingress-type: minion}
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
            name: web
            port: {number: 80}
