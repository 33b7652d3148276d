scenario: a Deployment owned by an operator's custom resource is rejected, and the error names the owner
source: https://github.com/stakater/Reloader/issues/555
base: [deployment, service, httproute]
ends: rejected owned-by-controller
rules: [controller-owns-stable]
shows: [WebApp, storefront]
---
kind: Deployment
metadata:
  annotations: { reloader.stakater.com/auto: "true" }
  ownerReferences: [{ apiVersion: apps.acme.example/v1, kind: WebApp, name: storefront, uid: 7d1f3a52-0000-4000-8000-000000000002, controller: true }]
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
