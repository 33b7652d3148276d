scenario: the input in which another action takes the kubeconfig is told its name here, and is not shown
source: https://github.com/Vasio-NL/custom-k8s-deploy-action (README.md)
base: [deployment, service, httproute]
with:
  kube-config-base64: "YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCg=="
ends: rejected invalid-config
shows: ["`kubeconfig` takes"]
hides: ["YXBpVmVyc2lvbjog"]
