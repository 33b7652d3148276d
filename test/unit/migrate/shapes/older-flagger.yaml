apiVersion: flagger.app/v1alpha3
kind: Canary
metadata:
  name: prices
spec:
  targetRef: { apiVersion: apps/v1, kind: Deployment, name: prices }
  progressDeadlineSeconds: 90
  service:
    port: 8080
  canaryAnalysis:
    interval: 45s
    threshold: 3
    stepWeight: 20
    maxWeight: 50
    metrics:
    - name: request-success-rate
      threshold: 99.5
      interval: 1m
    - name: request-duration
      threshold: 800
