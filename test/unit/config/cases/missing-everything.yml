bare: true
