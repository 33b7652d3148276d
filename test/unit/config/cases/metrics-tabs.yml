inputs:
  metrics: "- name: errors\n\trequests: a{pod=~\"{{pods}}\"}\n\tfailures: b{pod=~\"{{pods}}\"}\n"
