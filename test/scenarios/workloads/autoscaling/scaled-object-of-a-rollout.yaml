scenario: a ScaledObject that targets an Argo Rollout with the Deployment's name is ignored
source: https://github.com/kedacore/keda/issues/4344
base: [deployment, service, httproute]
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web }
  minReplicaCount: 2
  maxReplicaCount: 200
  fallback: { failureThreshold: 3, replicas: 1 }
  triggers: [{ type: gcp-pubsub, metadata: { subscriptionName: archive } }]
