file: |
  watchdog-image: kubectl@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  watchdog-after: 2m
