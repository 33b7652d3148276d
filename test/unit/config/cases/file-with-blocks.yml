# What was an input of the workflow, moved into the file as it stood there.
file: |
  metrics: |
    - preset: auto
    - name: queue
      query: max(queue_length{pod=~"{{pods}}"})
      max: 10
      every: soon
  steps: |
    steps:
      - weight: 10
      - weight: 50
