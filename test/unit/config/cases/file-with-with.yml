file: |
  with:
    deployment: checkout
