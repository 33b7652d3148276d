import { type Application, openApplication } from '../../src/application/application.ts';
import type { Clock } from '../../src/ports/clock.ts';
import type { Cluster } from '../../src/ports/cluster.ts';

/** Of a job without `helm`, `apply` or `followers`. */
export const noApplication = (cluster: Cluster, clock: Clock): Application =>
  openApplication({
    cluster,
    clock,
    spec: undefined,
    tools: {
      environment: {},
      run: async () => ({ kind: 'not-installed' }),
      withFolder: () => Promise.reject(new Error('this job has no programs')),
      manifests: () => ({ kind: 'refused', why: 'does not exist' }),
    },
  });
