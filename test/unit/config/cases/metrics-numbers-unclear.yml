file: |
  metrics:
    - { name: time, max: 500ms, query: 'max(a{pod=~"{{pods}}"})' }
    - { name: share, max: 5%, query: 'max(a{pod=~"{{pods}}"})' }
    - { name: thousands, max: "1,250", query: 'max(a{pod=~"{{pods}}"})' }
    - { name: other side, max: ">5", query: 'max(a{pod=~"{{pods}}"})' }
    - { name: of Flagger, thresholdRange: { max: 1 }, templateRef: { name: errors } }
    - { name: of Argo, provider: { prometheus: { query: up } }, count: 3 }
