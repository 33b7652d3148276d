inputs:
  command: promotte
  deployment: Check_Out
  service: Shop_1
  namespace: "*"
  prometheus: prometheus:9090
  until: soon
