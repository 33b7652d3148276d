import { join } from 'node:path';
import { waitForCrds } from './established.ts';
import type { ProcessSupervisor } from './processes.ts';
import {
  BIN,
  getManifestsFolder,
  getStackKubeconfigPath,
  PORT,
  PROMETHEUS_URL,
  type StackFolders,
} from './settings.ts';
import type { Stack } from './stack.ts';

/** The CRD folders that Flagger and Argo Rollouts need, for `startStack`. */
export const RIVAL_DEFINITIONS = ['flagger', 'argo'] as const;

/** Flagger polls for Canary objects every 2 s. Each Canary's analysis has its own interval, of at least 10 s. */
const startFlagger = (processes: ProcessSupervisor, folders: StackFolders): void =>
  processes.start('flagger', join(BIN, 'flagger'), [
    `-kubeconfig=${getStackKubeconfigPath(folders, 'flagger')}`,
    '-mesh-provider=gatewayapi:v1',
    `-metrics-server=${PROMETHEUS_URL}`,
    `-port=${PORT.flagger}`,
    '-control-loop-interval=2s',
    '-log-level=info',
  ]);

/** Argo Rollouts defaults to Traefik 2's API group, so the current one is set explicitly. */
const startArgoRollouts = (processes: ProcessSupervisor, folders: StackFolders): void =>
  processes.start(
    'argo-rollouts',
    join(BIN, 'rollouts-controller'),
    [
      `--kubeconfig=${getStackKubeconfigPath(folders, 'argo')}`,
      '--leader-elect=false',
      '--traefik-api-group=traefik.io',
      '--traefik-api-version=traefik.io/v1alpha1',
      `--metricsPort=${PORT.argo}`,
      `--healthzPort=${PORT.argoHealth}`,
      '--loglevel=info',
    ],
    { POD_NAMESPACE: 'argo-rollouts' },
  );

const isEndpointOk = async (port: number, path: string): Promise<boolean> =>
  (await fetch(`http://127.0.0.1:${port}${path}`)).ok;

export type Rival = 'flagger' | 'argo-rollouts';

/** Starts Flagger or Argo Rollouts unless it is already running. Resolves when it is healthy. */
export const startRivalController = async ({ processes, folders }: Stack, name: Rival): Promise<void> => {
  const [start, port] = name === 'flagger' ? [startFlagger, PORT.flagger] : [startArgoRollouts, PORT.argoHealth];
  if (!(name in processes.memory())) start(processes, folders);
  await processes.until(`${name} to be healthy`, () => isEndpointOk(port, '/healthz'), 60_000);
};

/** Installs the CRDs of Flagger and Argo Rollouts, and starts both controllers. It is safe to call repeatedly. */
export const startFlaggerAndArgoRollouts = async (stack: Stack): Promise<void> => {
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'argo-rollouts' } };
  const definitions = RIVAL_DEFINITIONS.flatMap((name) => ['-f', getManifestsFolder(name)]);
  await stack.kubectl(
    ['apply', '--server-side', '--force-conflicts', ...definitions, '-f', '-'],
    JSON.stringify(namespace),
  );
  await waitForCrds(stack.kubectl);
  await Promise.all([startRivalController(stack, 'flagger'), startRivalController(stack, 'argo-rollouts')]);
};
