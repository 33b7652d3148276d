# What a cluster is called must not keep anybody from returning the traffic.
inputs: { command: abort, cluster-name: "-eu" }
