# A Job for `checks`. It finds the canary's Service through cluster DNS.
apiVersion: batch/v1
kind: Job
metadata: { name: smoke-test }
spec:
  template:
    spec:
      containers:
        - name: test
          image: ${image}
          args: [wget, -O-, "http://{{service}}/api/pay"]
