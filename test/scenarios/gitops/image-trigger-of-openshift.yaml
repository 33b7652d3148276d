scenario: a Deployment with an OpenShift image trigger is rejected, and the error suggests `oc set triggers --manual`
source: https://github.com/openshift/origin/issues/25662
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: httproute/web
ends: rejected owned-by-controller
rules: [openshift-image-trigger]
shows: ["web:latest", oc -n shop set triggers deployment/web --manual]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app: web, app.kubernetes.io/component: web, app.kubernetes.io/instance: web }
  annotations:
    openshift.io/generated-by: OpenShiftNewApp
    image.openshift.io/triggers: '[{"from":{"kind":"ImageStreamTag","name":"web:latest"},"fieldPath":"spec.template.spec.containers[?(@.name==\"web\")].image"}]'
spec:
  replicas: 2
  selector: { matchLabels: { deployment: web } }
  template:
    metadata: { labels: { deployment: web }, annotations: { openshift.io/generated-by: OpenShiftNewApp } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ containerPort: 8080, protocol: TCP }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web, labels: { app: web } }
spec: { selector: { deployment: web }, ports: [{ name: 8080-tcp, port: 8080, protocol: TCP, targetPort: 8080 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 8080 }] }] }
