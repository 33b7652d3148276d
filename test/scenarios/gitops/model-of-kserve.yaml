scenario: a Deployment owned by a KServe InferenceService is rejected, and the error names the owner
source: https://github.com/kserve/kserve/pull/5912
with:
  image: ghcr.io/acme/bert:2
  deployment: bert-predictor
users: httproute/bert
ends: rejected owned-by-controller
rules: [controller-owns-stable]
shows: [InferenceService bert]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: bert-predictor, ownerReferences: [{ apiVersion: serving.kserve.io/v1beta1, kind: InferenceService, name: bert, uid: 0a1b, controller: true, blockOwnerDeletion: true }] }
spec:
  replicas: 2
  selector: { matchLabels: { app: isvc.bert-predictor } }
  template:
    metadata: { labels: { app: isvc.bert-predictor } }
    spec:
      containers: [{ name: bert-predictor, image: "ghcr.io/acme/bert:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: bert-predictor }
spec: { selector: { app: isvc.bert-predictor }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: bert }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: bert-predictor, port: 80 }] }] }
