scenario: "a Deployment with an owner reference that lacks `controller: true` is still rejected"
source: controllerutil.SetOwnerReference of controller-runtime
base: [deployment, service, httproute]
ends: rejected owned-by-controller
rules: [owner-reference]
shows: [App benefits, "until: verdict", "allow: drift"]
---
kind: Deployment
metadata:
  ownerReferences: [{ apiVersion: platform.example/v1, kind: App, name: benefits, uid: 7d1f3a52-0000-4000-8000-000000000003 }]
