inputs:
  prometheus: "https://x"
  prometheus-headers: "Authorization: Bearer {{ secrets.TOKEN }}\nX-Key: secrets.KEY\nX-Other: ***\nX-Api-Key: <key>\npassword_file: /etc/password\nLink: <https://example.com>"
