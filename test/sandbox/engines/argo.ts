import { controllerReference } from '../cluster/context.ts';
import type { Cluster } from '../cluster/index.ts';
import { viewSpec, viewStatus } from '../cluster/objects.ts';
import { shopObjects } from '../shop.ts';
import {
  change,
  every,
  getter,
  hashOf,
  imageIn,
  isBad,
  merged,
  type Player,
  STEP_MS,
  templateIn,
  WEIGHTS,
} from './player.ts';

interface Status {
  readonly currentPodHash: string;
  readonly stableRS: string;
  readonly currentStepIndex: number;
  readonly abort: boolean;
  readonly promoteFull: boolean;
  readonly pauseConditions: readonly { readonly startTime: string }[];
}

interface Spec {
  readonly strategy: { readonly canary: { readonly steps: readonly { pause?: { duration?: number } }[] } };
}

const HASH = 'rollouts-pod-template-hash';
const STEPS = WEIGHTS.flatMap((setWeight) => [{ setWeight }, { pause: { duration: STEP_MS / 1000 } }]);
const FAILED =
  'Rollout aborted update to revision 2: Metric "success" assessed Failed due to failed (1) > failureLimit (0)';
const FRESH = { abort: null, promoteFull: null, pauseConditions: null, conditions: null };

/** `isRollbackWithinWindow` of argoproj/argo-rollouts 1.10.0-rc1, rollout/sync.go. */
const isWithinWindow = (cluster: Cluster, player: Player, hash: string, stableHash: string): boolean => {
  const sets = cluster.list('apps/v1', 'ReplicaSet', 'shop').map(({ metadata }) => metadata);
  const [from = '', to = ''] = [hash, stableHash].map(
    (one) => sets.find(({ labels }) => labels?.[HASH] === one)?.creationTimestamp,
  );
  const between = sets.filter(({ creationTimestamp: at = '' }) => from < at && at < to);
  const { rollbackWindow } = viewSpec<{ rollbackWindow?: { revisions: number } }>(player.object());
  return from < to && between.length < (rollbackWindow?.revisions ?? 0);
};

const nextStatus = (cluster: Cluster, player: Player): object => {
  const status = viewStatus<Status>(player.object());
  const hash = hashOf(player.holder());
  const { stableRS = hash, currentStepIndex: index = 0, pauseConditions: [pause] = [] } = status;
  const done = { ...FRESH, currentPodHash: hash, stableRS: hash, currentStepIndex: STEPS.length, phase: 'Healthy' };
  if (hash === stableRS) return done;
  if (hash !== status.currentPodHash)
    return { ...FRESH, currentPodHash: hash, currentStepIndex: 0, phase: 'Progressing' };
  if (isWithinWindow(cluster, player, hash, stableRS)) return done;
  if (status.abort) return { currentStepIndex: 0, pauseConditions: null, phase: 'Degraded' };
  if (viewSpec<{ paused?: boolean }>(player.object()).paused) return {};
  if (status.promoteFull || index === STEPS.length) return done;
  // At a pause step without its condition, somebody has resumed it.
  if (pause === undefined && index % 2 === 1) return { currentStepIndex: index + 1 };
  if (pause === undefined)
    return {
      currentStepIndex: index + 1,
      pauseConditions: [{ reason: 'CanaryPauseStep', startTime: new Date().toISOString() }],
    };
  const { steps } = viewSpec<Spec>(player.object()).strategy.canary;
  if (steps[index]?.pause?.duration === undefined || Date.now() - Date.parse(pause.startTime) < STEP_MS) return {};
  return isBad(player.holder())
    ? { abort: true, conditions: [{ type: 'Progressing', reason: 'RolloutAborted', message: FAILED }] }
    : { currentStepIndex: index + 1, pauseConditions: null };
};

/** Without a router: one pod beside four, then two beside two. */
const podsOf = (hash: string | undefined, status: Partial<Status>): number => {
  const isOpen = status.currentPodHash !== status.stableRS && status.abort !== true;
  const isHalf = isOpen && (status.currentStepIndex ?? 0) >= 2;
  if (hash === status.stableRS) return isHalf ? 2 : 4;
  return isOpen && hash === status.currentPodHash ? 1 + Number(isHalf) : 0;
};

const tick = (cluster: Cluster, player: Player): void => {
  const hash = hashOf(player.holder());
  const labels = { app: 'checkout', [HASH]: hash };
  const metadata = {
    name: `checkout-${hash}`,
    namespace: 'shop',
    labels,
    ownerReferences: [controllerReference(player.object())],
  };
  const spec = {
    replicas: 0,
    selector: { matchLabels: labels },
    template: merged(templateIn(player.holder()), { metadata: { labels } }),
  };
  if (cluster.get('apps/v1', 'ReplicaSet', 'shop', metadata.name) === null)
    cluster.apply([{ apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec }]);
  const observed = {
    observedGeneration: String(player.object().metadata.generation),
    ...(player.holder().kind === 'Deployment' && {
      workloadObservedGeneration: String(player.holder().metadata.generation),
    }),
  };
  change(cluster, player.object(), { status: { ...nextStatus(cluster, player), ...observed } });
  for (const one of cluster.list('apps/v1', 'ReplicaSet', 'shop'))
    change(cluster, one, {
      spec: { replicas: podsOf(one.metadata.labels?.[HASH], viewStatus<Status>(player.object())) },
    });
};

/** `isReferred`: the template stands in a Deployment. */
export const playArgo = (cluster: Cluster, isReferred = false): Player => {
  const [deployment = {}, ...others] = shopObjects({ replicas: 0 });
  const reference = {
    template: null,
    selector: null,
    workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
  };
  const spec = { replicas: 4, strategy: { canary: { steps: STEPS } }, ...(isReferred ? reference : {}) };
  const rollout = merged(deployment, { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', spec });
  cluster.apply([rollout, ...others, ...(isReferred ? [deployment] : [])]);
  const object = getter(cluster, rollout.apiVersion, 'Rollout');
  const player: Player = {
    isDown: false,
    object,
    holder: isReferred ? getter(cluster, 'apps/v1', 'Deployment') : object,
    stableImage: () =>
      imageIn(getter(cluster, 'apps/v1', 'ReplicaSet', `checkout-${viewStatus<Status>(object()).stableRS}`)()),
  };
  tick(cluster, player);
  return every(cluster, 2_000, player, () => tick(cluster, player));
};
