inputs:
  command: promote
  deployment: Check_Out
  service: Shop_1
  namespace: Shop
