inputs:
  deployment: "do_fra1_k8s_shop"
