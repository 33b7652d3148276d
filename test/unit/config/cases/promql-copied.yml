file: |
  metrics:
    - name: of a file of a dashboard
      query: |
        "max(queue{pod=~\"{{pods}}\", path=~\"a\\\\.b\"})\n",
      max: 1
    - name: of a page
      query: max(queue{pod=~“{{pods}}”});
      max: 1
    - name: left as it is
      query: max(queue{pod=~"{{pods}}", title="“a”", pod!~"{{deployment}}-canary-.*"})
      max: 1
