# Tests `weights`, `interval`, `steps`, `strategy` and `promote-at`. The results are in steps.golden.txt.

weights with percent signs:
  inputs:
    weights: "5%, 10%"

weights as a string in the config file:
  file: |
    weights: 5, 10, 20.5
    interval: 5s

weights that look like ratios:
  inputs: { weights: "0.1, 0.5, 1" }

ratios separated by semicolons:
  inputs: { weights: "0.05; 0.2" }

weight with two decimals:
  inputs:
    weights: "5, 12.55"

weight above 100:
  inputs:
    weights: "100.5"

negative weight:
  inputs:
    weights: "-5"

word as a weight:
  inputs:
    weights: "abc"

only weight 0:
  inputs:
    weights: "0"

only weight 0 with preview:
  inputs:
    image: ghcr.io/acme/checkout:2
    preview: header x-canary=always
    weights: "0"

descending weights:
  inputs:
    weights: "10, 5"

repeated weight:
  inputs:
    weights: "5, 5, 10"

weight missing between commas:
  inputs:
    weights: "5,,10,"

invalid weights on separate lines:
  inputs:
    weights: "5\n10\nabc\n101\n"

invalid weights in a YAML list:
  file: |
    weights: [5, x, 0, 10.25]

empty list of weights:
  file: |
    weights: []

map as weights:
  file: |
    weights: {a: 1}

weight 100 with route replicas:
  inputs:
    route: "replicas"
    weights: "50, 100"

interval below 10s:
  inputs:
    interval: "5s"

interval of 0s:
  inputs:
    interval: "0s"

interval below a second:
  inputs:
    interval: "500ms"

interval above the maximum:
  inputs:
    interval: "200h"

interval without a unit:
  inputs:
    interval: "60"

interval as a number in the config file:
  file: |
    interval: 60

interval in words:
  inputs:
    interval: "one minute"

timeout shorter than the steps:
  inputs:
    timeout: "4m"

steps as bare weights:
  inputs: { steps: "[10, 25%, 50]" }

single step without a dash:
  inputs:
    steps: "weight: 5"

descending steps:
  inputs:
    steps: "- weight: 20\n- weight: 10\n"

invalid steps:
  inputs:
    steps: "- weight: 5\n  interval: 60\n- weight: 3\n  approval: yes\n- wieght: 50\n- 80\n- weight: 120\n"

steps along with weights and interval:
  inputs:
    steps: "- {weight: 5}\n"
    weights: "5, 10"
    interval: "60s"

steps that override weights in the config file:
  inputs:
    steps: "[{weight: 5}, {weight: 50, interval: 10s}]"
  file: |
    weights: 1, 2
    interval: 5m

interval along with steps in the config file:
  inputs:
    interval: 10s
  file: |
    steps: [{weight: 5}]

blue-green:
  inputs:
    strategy: blue-green

blue-green with weights and keep-stable:
  inputs:
    strategy: blue-green
    weights: 1, 10
    interval: 30s
    keep-stable: 1h

blue-green in the config file overridden by the workflow:
  file: |
    strategy: blue-green
    keep-stable: 1h
  inputs:
    strategy: canary

blue-green with route replicas:
  inputs:
    route: replicas
    strategy: blue-green

blue-green along with steps:
  inputs:
    strategy: blue-green
    keep-stable: 1h
    steps: "- weight: 5"

keep-stable for a canary:
  inputs:
    keep-stable: 1h

keep-stable for a canary without a router:
  inputs:
    keep-stable: 1h
    route: replicas

without a trickle:
  inputs:
    trickle: 'false'

promote at the last step:
  inputs:
    promote-at: last-step
    weights: 5, 20, 50

promote at the last step with route replicas:
  inputs:
    route: replicas
    promote-at: last-step

promote at a last step of weight 100:
  file: |
    weights: 5, 50, 100
    promote-at: last-step

promote at the last step with until promotion:
  inputs:
    promote-at: last-step
    until: promotion

promote-at with a space:
  inputs:
    promote-at: last step
