inputs: { command: rollback, deployment: services.serving.knative.dev/checkout, image: '' }
