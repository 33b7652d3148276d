inputs:
  metrics: "- name:\u00a0queue\n  query:\u00a0max(a{pod=~\"{{pods}}\"})\n\u00a0\u00a0max: 5\n"
