inputs:
  prometheus: "https://u:p@x"
  prometheus-headers: "Authorization: Bearer x"
