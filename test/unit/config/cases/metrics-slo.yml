file: |
  metrics:
    - name: without the sign
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      slo: 99.9
    - name: as a share
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      slo: "0.999"
    - name: nothing may fail
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      slo: 100%
    - name: unreachable
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      slo: 90%
    - name: with a ceiling
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      slo: 99%
      ceiling: 5%
    - name: burning what
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      burn-rate: 2
    - name: burning backwards
      requests: a{pod=~"{{pods}}"}
      failures: b{pod=~"{{pods}}"}
      slo: 99%
      burn-rate: -1
