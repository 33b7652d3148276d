bare: true
file: |
  image: ghcr.io/acme/checkout:${{ github.sha }}
  deployment: ${{ vars.NAME }}
