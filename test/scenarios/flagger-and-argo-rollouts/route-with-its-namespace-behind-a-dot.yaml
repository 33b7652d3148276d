scenario: a VirtualService in another namespace, written as `name.namespace` as in Argo Rollouts, is rejected as not found
source: https://github.com/argoproj/argo-rollouts/issues/1096
base: [deployment-own-registry]
with:
  route: virtualservice/rollout-vsvc.vsvc-ns
ends: rejected route-not-found
rules: [route-missing]
---
apiVersion: v1
kind: Service
metadata: {name: stable-svc}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: v1
kind: Namespace
metadata: {name: vsvc-ns}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: rollout-vsvc, namespace: vsvc-ns}
spec:
  hosts: [app.example.com]
  gateways: [public]
  http:
  - name: primary
    route:
    - destination: {host: stable-svc.shop.svc.cluster.local}
