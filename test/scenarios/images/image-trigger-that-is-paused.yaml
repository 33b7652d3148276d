scenario: a Deployment whose OpenShift image trigger is paused is promoted
source: https://github.com/openshift/console/pull/13492
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
metadata: { annotations: { image.openshift.io/triggers: '[{"from":{"kind":"ImageStreamTag","name":"web:latest"},"fieldPath":"spec.template.spec.containers[?(@.name==\"web\")].image","paused":"true"}]' } }
