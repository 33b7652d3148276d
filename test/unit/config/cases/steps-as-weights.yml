inputs: { steps: "[10, 25%, 50]" }
