scenario: "a Linkerd Server that selects only stable's pods is rejected, and the error suggests `allow: Server/web`"
source: https://github.com/linkerd/linkerd2/pull/14780
base: [deployment, service, httproute]
users: httproute/web
ends: rejected policy-mismatch
rules: [mesh-policy-mismatch]
shows: ["allow: Server/web"]
---
kind: Deployment
spec:
  template:
    metadata: { annotations: { linkerd.io/inject: enabled } }
---
apiVersion: policy.linkerd.io/v1beta3
kind: Server
metadata: { name: web }
spec: { podSelector: { matchLabels: { app: web } }, port: http, proxyProtocol: HTTP/1 }
---
apiVersion: policy.linkerd.io/v1alpha1
kind: AuthorizationPolicy
metadata: { name: web }
spec: { targetRef: { group: policy.linkerd.io, kind: Server, name: web }, requiredAuthenticationRefs: [{ group: policy.linkerd.io, kind: MeshTLSAuthentication, name: gateway }] }
