inputs:
  route: "httproute\nhtproute/a\nHTTPRoute/a/b\nhttproute/A_b\nreplicas\nhttproute/ok\nhttproute/ok\nvs/other\nbanana/x"
