inputs: { weights: Array, metrics: Object, deployment: Checkout_Web, manifest: "k8s/*.yaml" }
