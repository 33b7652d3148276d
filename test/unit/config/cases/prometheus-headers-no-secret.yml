# `Bearer ${{ secrets.TOKEN }}` without such a secret.
inputs: { prometheus: "https://metrics.example", prometheus-headers: "Authorization: Bearer " }
