inputs:
  prometheus: "https://x"
  prometheus-headers: "-H 'Authorization: Bearer t0ps3cret'\n'X-A: t0ps3cret'\n- X-B: t0ps3cret\nX-C=t0ps3cret\n{\"X-D\": \"t0ps3cret\"}"
