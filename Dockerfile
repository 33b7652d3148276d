# The CLI as a container image, for a hook Job, the sweep's CronJob and the watchdog. It only copies files, so one
# machine builds it for every architecture.
FROM registry.k8s.io/kubectl:v1.34.3 AS kubectl

# Alpine has the `sh` and `sleep` that the watchdog needs.
FROM node:26-alpine
COPY --from=kubectl /bin/kubectl /usr/local/bin/kubectl
COPY package.json LICENSE /opt/canary-rollout/
COPY bin /opt/canary-rollout/bin/
COPY dist/cli /opt/canary-rollout/dist/cli/

# A container runs one command, so a compile cache would never be read.
ENV HOME=/tmp NODE_DISABLE_COMPILE_CACHE=1
# The user is numeric, so that the kubelet can check `runAsNonRoot`.
USER 65532:65532
ENTRYPOINT ["node", "/opt/canary-rollout/bin/canary-rollout.cjs"]
