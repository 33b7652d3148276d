inputs:
  metrics: "- name: neither\n- name: both\n  query: up\n  max: 1\n  requests: a\n  failures: b\n- name: half\n  requests: a\n- name: measured keys on counted\n  requests: a{pod=~\"{{pods}}\"}\n  failures: b{pod=~\"{{pods}}\"}\n  max: 0.5\n- name: no limit\n  query: up{pod=~\"{{pods}}\"}\n- requests: a\n  failures: b\n- up\n"
