inputs:
  prometheus: "ftp://user:t0ps3cret@x"
