inputs:
  metrics: "- name: a\n  query: sum(up{pod=~\"{{pods}}\"}))\n  max: 1\n"
