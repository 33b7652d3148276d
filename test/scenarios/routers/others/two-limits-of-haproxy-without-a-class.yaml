scenario: "two classless Ingresses with HAProxy limit annotations are rejected, and the error suggests `route: replicas`"
source: https://github.com/jcmoraisjr/haproxy-ingress/issues/426
base: [deployment, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas", ingress-global]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: ingress-global
  annotations: { ingress.kubernetes.io/limit-connections: "5", ingress.kubernetes.io/limit-rps: "15" }
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - path: /
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { name: http } } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: ingress-login
  annotations: { ingress.kubernetes.io/limit-connections: "2", ingress.kubernetes.io/limit-rps: "2" }
spec:
  rules:
    - host: shop.example
      http:
        paths:
          - path: /login
            pathType: ImplementationSpecific
            backend: { service: { name: web, port: { name: http } } }
