# Tests `command`, and which errors stop a command that acts on an existing rollout. The results are in commands.golden.txt.

misspelt plan:
  inputs:
    command: "plna"

misspelt abort without other inputs:
  bare: true
  inputs:
    command: 'abrot'

misspelt command along with other errors:
  inputs:
    command: promotte
    deployment: Check_Out
    service: Shop_1
    namespace: "*"
    prometheus: prometheus:9090
    until: soon

run without any input:
  bare: true

run in all namespaces:
  inputs:
    namespace: '*'

run with a missing config file:
  bare: true
  fileIssue: '`deploy/canary.yml` does not exist in the workspace'

plan with route replicas:
  inputs:
    command: "plan"
    route: "replicas"

rollback with until:
  bare: true
  inputs:
    command: 'rollback'
    deployment: 'checkout'
    until: '50'

rollback without a Deployment:
  bare: true
  inputs:
    command: 'rollback'

rollback with an image:
  inputs:
    command: 'rollback'

rollback with an image in the config file:
  bare: true
  inputs:
    command: 'rollback'
  file: |
    image: ghcr.io/acme/checkout:1
    deployment: checkout

abort with reporting inputs:
  bare: true
  inputs:
    command: 'abort'
    deployment: 'checkout'
    namespace: 'shop'
    fail-on-rollback: 'false'
    pod-logs: 'off'

abort without a Deployment:
  bare: true
  inputs:
    command: 'abort'

abort with errors in inputs that it does not use:
  bare: true
  inputs:
    command: 'abort'
    deployment: 'checkout'
    weights: '20, 10'
    comment: 'yes'
    fail-on-rollback: 'no'
    until: 'soon'
    manifest: 'x.yml'
    prometheus: 'prometheus:9090'
  unknown: [ref]
  file: |
    holt: 3d
    image: UPPER:1
    metrics:
      - name: errors
        query: sum(

abort with empty steps:
  inputs:
    command: abort
    steps: "# none yet"

abort with invalid Prometheus headers:
  inputs:
    command: 'abort'
    prometheus: 'https://metrics.example.com'
    prometheus-headers: 'Authorization'

abort with invalid scrape endpoints:
  inputs:
    image: ""
    command: abort
    scrape: "/metrics"
    scrape-router: service://traefik
    odds: sure

abort with misspelt inputs that select the cluster:
  inputs:
    command: 'abort'
  unknown: [namespcae, kube-config, tokn]

abort with an invalid cluster name:
  inputs: { command: abort, cluster-name: "-eu" }

abort with invalid YAML in the config file:
  inputs:
    command: 'abort'
  file: |
    weights: [5, 10

abort with invalid YAML in the config file that names the Deployment:
  bare: true
  inputs:
    command: 'abort'
  file: |
    deployment: checkout
    weights: [5, 10

abort with a missing config file:
  inputs:
    command: 'abort'
  fileIssue: '`deploy/canary.yml` does not exist in the workspace'

abort with a missing config file and no Deployment:
  bare: true
  inputs:
    command: 'abort'
  fileIssue: '`deploy/canary.yml` does not exist in the workspace'

abort with a misspelt config input and the Deployment in the default file:
  bare: true
  inputs:
    command: abort
  unknown: [confg]
  file: |
    deployment: cart

abort with a misspelt config input and the Deployment in the workflow:
  inputs:
    command: abort
  unknown: [confg]
  file: |
    deployment: cart

abort with an invalid Deployment name in the config file:
  bare: true
  inputs:
    command: 'abort'
  file: |
    deployment: Check_Out
    hold: 3d

abort with a misspelt deployment key in the config file:
  bare: true
  inputs:
    command: 'abort'
  file: |
    deploymnet: checkout

abort with a namespace only in the config file:
  bare: true
  inputs:
    command: 'abort'
    deployment: 'checkout'
  file: |
    deploymnet: cart
    namespace: shop

abort with a namespace in both the config file and the workflow:
  inputs:
    command: 'abort'
    namespace: 'shop'
  file: |
    namespace: store

abort with two Deployments in the config file:
  bare: true
  inputs:
    command: 'abort'
  file: |
    deployment: checkout
    deployment: cart

pause in all namespaces:
  inputs:
    command: 'pause'
    namespace: '*'

pause with a CA of the wrong type:
  inputs:
    command: 'pause'
    prometheus: 'https://metrics.example.com'
  file: |
    prometheus-ca: [1]

promote with invalid YAML in the config file:
  inputs:
    command: 'promote'
  file: |
    weights: [5, 10

promote with scrape endpoints:
  inputs:
    image: ""
    command: promote
    scrape: :9102/metrics
    scrape-router: service://traefik/traefik:9100

promote with an invalid scrape endpoint:
  inputs:
    image: ""
    command: promote
    scrape: "/metrics"
    odds: sure

promote with credentials over HTTP:
  inputs:
    command: 'promote'
    prometheus: 'http://metrics.example.com'
    prometheus-headers: 'Authorization: Bearer abc'

promote with invalid object names:
  inputs:
    command: promote
    deployment: Check_Out
    service: Shop_1
    namespace: Shop

resume with errors in other inputs:
  inputs:
    command: 'resume'
    until: 'soon'
    weights: '20, 10'
  file: |
    hold: 3d
    metrics: []

resume with until in both the workflow and the config file:
  inputs:
    command: 'resume'
    until: '50'
  file: |
    until: 20

resume with until only in the config file:
  inputs:
    command: 'resume'
  file: |
    until: 20

status of one Deployment:
  inputs:
    command: "status"

status of a namespace:
  bare: true
  inputs:
    command: 'status'
    namespace: 'shop'

status of all namespaces:
  bare: true
  inputs:
    command: 'status'
    namespace: '*'

status with an invalid Deployment name:
  bare: true
  inputs:
    command: 'status'
    deployment: 'Check_Out'

status with invalid YAML in the config file:
  bare: true
  inputs:
    command: 'status'
  file: |
    weights: [5, 10

sweep of all namespaces with a Deployment in the config file:
  bare: true
  inputs:
    command: 'sweep'
    namespace: '*'
  file: |
    deployment: checkout
    weights: 5, 10

sweep of all namespaces with a Deployment in the workflow:
  bare: true
  inputs:
    command: 'sweep'
    namespace: '*'
    deployment: 'checkout'

sweep of all namespaces with invalid values in the config file:
  bare: true
  inputs:
    command: 'sweep'
    namespace: '*'
  file: |
    deployment: Check_Out
    weights: ten

sweep of all namespaces with invalid YAML in the config file:
  bare: true
  inputs:
    command: 'sweep'
    namespace: '*'
  file: |
    weights: [5, 10

sweep of one namespace with invalid YAML in the config file:
  bare: true
  inputs:
    command: 'sweep'
    namespace: 'shop'
  file: |
    weights: [5, 10

sweep with a misspelt deployment input:
  bare: true
  inputs:
    command: 'sweep'
  unknown: [deploymnet]
