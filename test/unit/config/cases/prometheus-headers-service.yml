inputs:
  prometheus-headers: "X-A: 1"
  prometheus-ca: "-----BEGIN PRIVATE KEY-----\nt0ps3cret\n-----END PRIVATE KEY-----"
