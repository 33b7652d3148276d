inputs: { deployment: statefulset/checkout }
