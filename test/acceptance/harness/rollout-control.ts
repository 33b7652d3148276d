import { expect } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import type { ActionBundleOptions } from '../../sandbox/runner/index.ts';
import type { ReleaseRun, ResultOutput, Shop, StepInputs } from './shop.ts';

export const CHECKOUT_LOCK_NAME = 'canary-rollout-checkout';

/** The fields of an entry in `result.rollouts` that the tests read. */
export interface ResultRolloutEntry {
  readonly namespace: string;
  readonly deployment: string;
  readonly id: string | null;
  readonly phase: string | null;
  readonly weight: number | null;
  readonly lock: string;
  readonly note: string | null;
  readonly failed: boolean;
  readonly harm?: ResultOutput['harm'];
}

/** A handle on a run of the action that is still in progress. */
export interface RunningRelease {
  readonly ended: Promise<ReleaseRun>;
  /** Resolves when a log line matches. Fails if the run ends without such a line. */
  waitForLogLine(pattern: RegExp): Promise<void>;
  /** Simulates a lost runner: the process gets no catchable signal, and the post step does not run. */
  readonly die: () => Promise<ReleaseRun>;
  /** Cancels the workflow run. */
  readonly cancel: () => Promise<ReleaseRun>;
}

export const startShopRelease = (
  shop: Shop,
  inputs: StepInputs = {},
  run: Partial<ActionBundleOptions> = {},
): RunningRelease => {
  const [die, cancel] = [new AbortController(), new AbortController()];
  const lines: string[] = [];
  const listeners = new Set<() => void>();
  const onLine = (line: string): void => {
    lines.push(line);
    for (const listener of listeners) listener();
  };
  const ended = shop.release(inputs, { onLine, die: die.signal, cancel: cancel.signal, ...run });
  const waitForLogLine = async (pattern: RegExp): Promise<void> => {
    const { promise, resolve } = Promise.withResolvers<'said'>();
    const resolveIfLogged = (): void => {
      if (lines.some((line) => pattern.test(line))) resolve('said');
    };
    listeners.add(resolveIfLogged);
    resolveIfLogged();
    const first = await Promise.race([promise, ended]);
    listeners.delete(resolveIfLogged);
    expect(first === 'said' ? '' : first.stdout, `the log never contained ${pattern}`).toBe('');
  };
  const stopWith = (controller: AbortController) => (): Promise<ReleaseRun> => {
    controller.abort();
    return ended;
  };
  return { ended, waitForLogLine, die: stopWith(die), cancel: stopWith(cancel) };
};

/** Returns run options that make this GitHub user the actor of the run. */
export const asActor = (login: string): Partial<ActionBundleOptions> => ({
  env: { GITHUB_ACTOR: login, GITHUB_TRIGGERING_ACTOR: login },
});

/** Runs a separate job that only sends a command. The job names the Deployment, but no weights, image or route. */
export const runCommandJob = (
  shop: Shop,
  command: string,
  inputs: StepInputs = {},
  login = 'mona',
): Promise<ReleaseRun> =>
  shop.release({ command, image: '', weights: '', interval: '', drain: '', route: '', ...inputs }, asActor(login));

/** Sends a command like `kubectl annotate --overwrite configmap` does, and returns the HTTP status. */
export const sendCommandByAnnotation = async (shop: Shop, command: string): Promise<number> => {
  const response = await fetch(new URL(`/api/v1/namespaces/shop/configmaps/${CHECKOUT_LOCK_NAME}`, shop.cluster.url), {
    method: 'PATCH',
    headers: { authorization: `Bearer ${shop.cluster.adminToken}`, 'content-type': 'application/merge-patch+json' },
    body: JSON.stringify({ metadata: { annotations: { 'canary-rollout.github.io/command': command } } }),
  });
  return response.status;
};

interface SavedState {
  readonly phase: string;
  readonly stage: { readonly name: string };
  readonly control: { readonly commands: readonly { readonly name: string; readonly rejection: string | null }[] };
  readonly promotion: { readonly committedAt: number | null };
  readonly plan: { readonly target: { readonly rolloutId: string } };
}

/** Returns the rollout's saved state, or null if there is none. */
export const readSavedState = (shop: Shop): SavedState | null => {
  const configMap = shop.cluster.get('v1', 'ConfigMap', 'shop', CHECKOUT_LOCK_NAME) as {
    data?: { state?: string };
  } | null;
  return configMap?.data?.state === undefined ? null : (JSON.parse(configMap.data.state) as SavedState);
};

/** Returns the lock's holder, '' if the lock is free, or null if the Lease does not exist. */
export const readLockHolder = (shop: Shop): string | null => {
  const lease = shop.cluster.get('coordination.k8s.io/v1', 'Lease', 'shop', CHECKOUT_LOCK_NAME);
  return lease === null ? null : ((lease.spec as { holderIdentity?: string }).holderIdentity ?? '');
};

export const getRolloutEntries = (release: ReleaseRun): readonly ResultRolloutEntry[] =>
  (release.result as unknown as { readonly rollouts?: readonly ResultRolloutEntry[] }).rollouts ?? [];

interface Backend {
  readonly name: string;
  readonly weight?: number;
}

/** Returns the route's weights for stable and the canary. The canary's is null if the route has no canary backend. */
export const readRouteWeights = (shop: Shop): readonly [number | null, number | null] => {
  const spec = shop.object('HTTPRoute', 'checkout').spec as { rules?: { backendRefs?: Backend[] }[] };
  const backends = spec.rules?.[0]?.backendRefs ?? [];
  const findWeight = (name: string): number | null => backends.find((backend) => backend.name === name)?.weight ?? null;
  return [findWeight('checkout'), findWeight('checkout-canary')];
};

interface Container {
  readonly name: string;
  image: string;
}

const getContainers = (object: KubeObject): Container[] =>
  (object.spec as unknown as { template: { spec: { containers: Container[] } } }).template.spec.containers;

export const readShopStableImage = (shop: Shop): string | undefined =>
  getContainers(shop.object('Deployment', 'checkout'))[0]?.image;

/** Simulates the user's own deploy step, such as Helm, Kustomize or a GitOps commit. */
export const deployToStable = async (shop: Shop, image: string): Promise<void> => {
  const object = structuredClone(shop.object('Deployment', 'checkout'));
  for (const container of getContainers(object)) container.image = image;
  shop.cluster.apply([object]);
  await shop.ready('shop', 'checkout');
};

/** Returns the distinct versions that served the last ten requests. */
export const listRecentVersions = (shop: Shop): readonly (string | null)[] => [
  ...new Set(shop.traffic.records.slice(-10).map(({ version }) => version)),
];

type StepOutcome = Pick<ReleaseRun, 'outputs' | 'stdout' | 'code'>;

export const expectStatus = (release: StepOutcome, status: string, reasonCode: string, exitCode: number): void => {
  expect(release.outputs, release.stdout).toMatchObject({ status, 'reason-code': reasonCode });
  expect(release.code, release.stdout).toBe(exitCode);
};

/**
 * Returns the outcome of a cancelled run. The runner kills the main step after ten seconds, and the post step then
 * finishes its work.
 */
export const getFinalStepOutcome = (release: ReleaseRun): StepOutcome =>
  release.signal === 'SIGKILL' && release.post !== null ? release.post : release;

/** Asserts that the job ended as paused: the weight stays, the state is saved and the lock is free. */
export const expectPausedAtWeight = (shop: Shop, release: ReleaseRun, weight: number): void => {
  expectStatus(release, 'paused', 'paused', 0);
  expect(release.outputs['final-weight']).toBe(String(weight));
  expect([readRouteWeights(shop), readLockHolder(shop), readSavedState(shop)?.phase]).toEqual([
    [100 - weight, weight],
    '',
    'left',
  ]);
};

/** Makes the canary's pods fail half of their requests, to simulate a version that degrades later. */
export const injectCanaryErrors = (shop: Shop): void =>
  shop.cluster.apply(
    shop.cluster
      .list('v1', 'Pod', 'shop')
      .filter(({ metadata }) => metadata.name.includes('canary'))
      .map((pod) => ({
        ...pod,
        metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, 'farm/error-rate': '0.5' } },
      })),
  );

export const expectEndedAs = ({ outputs }: StepOutcome, status: string): void =>
  expect(outputs['status'], outputs['reason']).toBe(status);
