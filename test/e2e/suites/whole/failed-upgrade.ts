// Helm itself never removes what only a failed upgrade has added.
import fs from 'node:fs';
import { join } from 'node:path';
import { type HelmCase, PROMOTED_OUTCOME } from './app.ts';

/** With `feature`, the chart gets a container and a ConfigMap, and a last hook that no node can run. */
const TEMPLATE = `apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }
{{- if .Values.feature }}
        - { name: feature, image: "registry.example/feature:1" }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: feature }
data: { MODE: new }
---
apiVersion: batch/v1
kind: Job
metadata: { name: post, annotations: { helm.sh/hook: post-upgrade } }
spec:
  activeDeadlineSeconds: 3
  template:
    spec:
      restartPolicy: Never
      nodeSelector: { pool: none }
      containers: [{ name: job, image: "registry.example/job:1" }]
{{- end }}
`;

export const FAILED_UPGRADE_CASE: HelmCase = {
  name: 'revert-failed-upgrade',
  short: [3],
  play: async (app) => {
    const templates = join(app.chart, 'templates');
    fs.rmSync(templates, { recursive: true });
    fs.mkdirSync(templates);
    fs.writeFileSync(join(templates, 'all.yaml'), TEMPLATE);
    await app.install();

    app.expectOutcome(
      'the upgrade whose hook fails',
      await app.upgrade('--set feature=true'),
      'halted, release-incomplete',
    );
    app.expectOutcome('its revert', await app.upgrade('--set feature=false'), PROMOTED_OUTCOME);

    app.expectEqual(
      'the containers',
      await app.field('deployment/web', '.spec.template.spec.containers[*].name'),
      'web',
    );
    app.expectEqual('the ConfigMap', await app.kubectl(['get', 'configmap/feature', '--ignore-not-found']), '');
  },
};
