inputs: { route: ksvc/checkout }
