inputs: { route: checkout }
