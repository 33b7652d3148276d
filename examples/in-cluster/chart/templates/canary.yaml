# Tests the new image as a canary before the upgrade. If the canary fails, this Job fails, and the upgrade stops.
# Argo CD runs it as a PreSync hook. Apply ../../rbac.yaml first, and give `helm upgrade` a `--timeout 40m`.
apiVersion: batch/v1
kind: Job
metadata:
  name: checkout-canary-hook
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "10" # after a migration hook with a lower weight
    helm.sh/hook-delete-policy: before-hook-creation # the Job stays, because its log is the report
spec:
  backoffLimit: 0 # a failed canary is not tried again
  activeDeadlineSeconds: 2100 # also ends a Job whose pod never starts
  template:
    metadata:
      # Do not add the app's labels. Its Service would send requests to this pod.
      labels:
        app.kubernetes.io/name: canary-rollout
        sidecar.istio.io/inject: "false" # a sidecar can keep the Job from completing
      annotations: { linkerd.io/inject: disabled }
    spec:
      serviceAccountName: canary-rollout
      restartPolicy: Never
      enableServiceLinks: false
      # On SIGTERM, the CLI returns the traffic, drains the canary and removes it.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: canary-rollout
          image: "{{ .Values.canary.image }}"
          args:
            - run
            - checkout
            - "--image={{ .Values.image.repository }}:{{ .Values.image.tag }}"
            - --until=verdict
            - --require-analysis
            - "--skip-analysis={{ .Values.canary.skipAnalysis }}"
            - --route=httproute/checkout
            - "--weights={{ .Values.canary.weights }}"
            - "--interval={{ .Values.canary.interval }}"
            - "--prometheus={{ .Values.canary.prometheus }}"
            - "--metrics=preset: auto"
            - --timeout=30m
            - --yes
          resources:
            requests: { cpu: 50m, memory: 192Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: { sizeLimit: 64Mi } }
