# A queue worker without a Service or probes. Its sidecar logs errors all the time. logs.ts fills in the ${…}.
apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  replicas: 3
  selector: { matchLabels: { app: checkout } }
  template:
    metadata: { labels: { app: checkout } }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: proxy
          image: ${sidecar}
          command: [sh, -c, "while sleep 1; do echo 'ERROR upstream reset'; done"]
        - name: app
          image: ${image}
          command: ${command}
