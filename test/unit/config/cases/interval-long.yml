inputs:
  interval: "200h"
