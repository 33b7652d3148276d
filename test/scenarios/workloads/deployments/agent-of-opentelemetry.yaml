scenario: an app instrumented by the OpenTelemetry Operator, which reads its service name from a pod label, is promoted
source: https://github.com/open-telemetry/opentelemetry-operator/issues/3230
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
---
kind: Deployment
spec:
  template:
    metadata:
      annotations: { instrumentation.opentelemetry.io/inject-dotnet: "true" }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
          env:
            - name: OTEL_SERVICE_NAME
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['app']" } }
