tag: v1
deployments: [web]
startDelay: 500ms
# Adds a database with a generated password, and a volume claim.
database: false
# Adds a volume claim of this name.
claim: ""
# Adds a StatefulSet with this many replicas, whose claims are deleted with it and with its pods.
queueReplicas: 0
# Adds a ConfigMap with this value.
flags: ""
# Adds a worker with this tag.
worker: ""
# Each adds a hook: a Job for these events, a CRD of this group, a volume claim, a Secret.
jobHook: ""
crdHook: ""
claimHook: false
secretHook: false
