inputs:
  command: 'abort'
unknown: [namespcae, kube-config, tokn]
