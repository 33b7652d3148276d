inputs: { deployment: ksvc/checkout }
