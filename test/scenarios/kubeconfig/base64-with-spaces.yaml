scenario: a base64 kubeconfig with spaces for newlines is decoded, and the error names its missing cluster
source: https://github.com/hgop/syllabus-2020/issues/17
base: [deployment, service, httproute]
with:
  command: plan
  kubeconfig: "YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNsdXN0ZXJzOiBbeyBuYW1lOiB0ZXN0LCBjbHVz dGVyOiB7IHNlcnZlcjogImh0dHBzOi8vMTI3LjAuMC4xOjY0NDMiIH0gfV0KdXNlcnM6IFtdCmNv bnRleHRzOiBbeyBuYW1lOiBwcm9kLCBjb250ZXh0OiB7IGNsdXN0ZXI6IGxvc3QtY2x1c3Rlciwg dXNlcjogY2kgfSB9XQpjdXJyZW50LWNvbnRleHQ6IHByb2QK"
ends: rejected cluster-unreachable
rules: [kubeconfig-incomplete]
shows: [lost-cluster]
hides: [YXBpVmVyc2lvbjog]
