inputs:
  prometheus: "https://x"
  prometheus-headers: "t0ps3cret\nAuthorization:\nX-A: 1\nx-a: 2\nHost: x\nBad Name: t0ps3cret\nX-B: t0ps3cret☃"
