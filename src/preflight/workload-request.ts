import type { RequestedVersion, WorkloadRequest } from '../ports/workload.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';

interface Input {
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  readonly run: Run;
}

/** What the user asked for, as a workload needs it. */
export const requestOf = ({ spec, namespace, rolloutId, run }: Input): WorkloadRequest => ({
  rolloutId,
  namespace,
  deployment: spec.deployment,
  canaryDeployment: spec.canaryDeployment,
  copy: spec.surroundings.copy,
  left: [],
  service: spec.service,
  version: versionOf(spec),
  ...(spec.preview === undefined ? {} : { preview: spec.preview }),
  ...(selectsByService(spec) ? { metricsByService: true } : {}),
  unit: spec.route?.kind === 'replicas' ? 'pods' : 'requests',
  annotations: {
    ...(run.url === null ? {} : { 'canary-rollout.github.io/run': run.url }),
    ...(run.commit === null ? {} : { 'canary-rollout.github.io/commit': run.commit }),
  },
});

const selectsByService = ({ metrics }: Spec): boolean =>
  placeholdersIn(JSON.stringify(metrics)).some(({ name }) => name === 'service');

const versionOf = ({ command, manifest, images }: Spec): RequestedVersion => {
  if (command === 'rollback') return { kind: 'previous' };
  return manifest === null ? { kind: 'images', images } : { kind: 'manifest', manifest, template: null };
};
