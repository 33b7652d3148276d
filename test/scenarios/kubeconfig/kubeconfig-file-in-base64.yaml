scenario: a kubeconfig file with base64 under a heading line is rejected, and is not printed
source: https://github.com/linode/linode-cli/issues/247
base: [deployment, service, httproute]
with:
  kubeconfig: '{{workspace}}/lke.yaml'
files:
  lke.yaml: |
    kubeconfig
    YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNsdXN0ZXJzOgogIC0gbmFtZTogcHJvZAogICAgY2x1c3RlcjogeyBzZXJ2ZXI6ICIiLCBpbnNlY3VyZS1za2lwLXRscy12ZXJpZnk6IHRydWUgfQp1c2VyczoKICAtIG5hbWU6IGNpCiAgICB1c2VyOiB7IHRva2VuOiAidDBwczNjcmV0IiB9CmNvbnRleHRzOgogIC0gbmFtZTogcHJvZAogICAgY29udGV4dDogeyBjbHVzdGVyOiBwcm9kLCB1c2VyOiBjaSwgbmFtZXNwYWNlOiBzaG9wIH0KY3VycmVudC1jb250ZXh0OiBwcm9kCg==
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
shows: [gh secret set KUBECONFIG]
hides: [t0ps3cret, YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNs]
