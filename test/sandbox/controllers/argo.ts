import { withPlantedSecret } from '../../audit/planted-secret.ts';
import { buildControllerReference } from '../cluster/context.ts';
import type { SandboxCluster } from '../cluster/index.ts';
import { viewSpec, viewStatus } from '../cluster/objects.ts';
import { buildShopObjects } from '../shop.ts';
import {
  createObjectGetter,
  getTemplateImage,
  getWorkloadTemplate,
  hasBadMarker,
  hashWorkloadTemplate,
  MOCK_STEP_MS,
  MOCK_STEP_WEIGHTS,
  type MockRolloutController,
  patchClusterObject,
  reconcilePeriodically,
  withMergePatch,
} from './mock-controller.ts';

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

const HASH_LABEL = 'rollouts-pod-template-hash';
const STEPS = MOCK_STEP_WEIGHTS.flatMap((setWeight) => [{ setWeight }, { pause: { duration: MOCK_STEP_MS / 1000 } }]);
const ABORT_MESSAGE =
  'Rollout aborted update to revision 2: Metric "success" assessed Failed due to failed (1) > failureLimit (0)';
const CLEARED_STATUS_FIELDS = { abort: null, promoteFull: null, pauseConditions: null, conditions: null };

/** Follows `isRollbackWithinWindow` in rollout/sync.go of argoproj/argo-rollouts 1.10.0-rc1. */
const isWithinRollbackWindow = (
  cluster: SandboxCluster,
  controller: MockRolloutController,
  hash: string,
  stableHash: string,
): boolean => {
  const replicaSets = cluster.list('apps/v1', 'ReplicaSet', 'shop').map(({ metadata }) => metadata);
  const [from = '', to = ''] = [hash, stableHash].map(
    (templateHash) => replicaSets.find(({ labels }) => labels?.[HASH_LABEL] === templateHash)?.creationTimestamp,
  );
  const between = replicaSets.filter(({ creationTimestamp: at = '' }) => from < at && at < to);
  const { rollbackWindow } = viewSpec<{ rollbackWindow?: { revisions: number } }>(controller.object());
  return from < to && between.length < (rollbackWindow?.revisions ?? 0);
};

const computeNextRolloutStatus = (cluster: SandboxCluster, controller: MockRolloutController): object => {
  const status = viewStatus<Status>(controller.object());
  const hash = hashWorkloadTemplate(controller.holder());
  const { stableRS = hash, currentStepIndex: index = 0, pauseConditions: [pause] = [] } = status;
  const healthyStatus = {
    ...CLEARED_STATUS_FIELDS,
    currentPodHash: hash,
    stableRS: hash,
    currentStepIndex: STEPS.length,
    phase: 'Healthy',
  };
  if (hash === stableRS) return healthyStatus;
  if (hash !== status.currentPodHash)
    return { ...CLEARED_STATUS_FIELDS, currentPodHash: hash, currentStepIndex: 0, phase: 'Progressing' };
  if (isWithinRollbackWindow(cluster, controller, hash, stableRS)) return healthyStatus;
  if (status.abort) return { currentStepIndex: 0, pauseConditions: null, phase: 'Degraded' };
  if (viewSpec<{ paused?: boolean }>(controller.object()).paused) return {};
  if (status.promoteFull || index === STEPS.length) return healthyStatus;
  // A pause step without a pause condition means that the Rollout has been resumed.
  if (pause === undefined && index % 2 === 1) return { currentStepIndex: index + 1 };
  if (pause === undefined)
    return {
      currentStepIndex: index + 1,
      pauseConditions: [{ reason: 'CanaryPauseStep', startTime: new Date().toISOString() }],
    };
  const { steps } = viewSpec<Spec>(controller.object()).strategy.canary;
  if (steps[index]?.pause?.duration === undefined || Date.now() - Date.parse(pause.startTime) < MOCK_STEP_MS) return {};
  return hasBadMarker(controller.holder())
    ? {
        abort: true,
        conditions: [{ type: 'Progressing', reason: 'RolloutAborted', message: withPlantedSecret(ABORT_MESSAGE) }],
      }
    : { currentStepIndex: index + 1, pauseConditions: null };
};

/** Without a router, Argo runs one canary pod and four stable pods at the first step, and two of each at the second. */
const computeReplicaSetSize = (hash: string | undefined, status: Partial<Status>): number => {
  const isInProgress = status.currentPodHash !== status.stableRS && status.abort !== true;
  const isHalf = isInProgress && (status.currentStepIndex ?? 0) >= 2;
  if (hash === status.stableRS) return isHalf ? 2 : 4;
  return isInProgress && hash === status.currentPodHash ? 1 + Number(isHalf) : 0;
};

const reconcileArgoRollout = (cluster: SandboxCluster, controller: MockRolloutController): void => {
  const hash = hashWorkloadTemplate(controller.holder());
  const labels = { app: 'checkout', [HASH_LABEL]: hash };
  const metadata = {
    name: `checkout-${hash}`,
    namespace: 'shop',
    labels,
    ownerReferences: [buildControllerReference(controller.object())],
  };
  const spec = {
    replicas: 0,
    selector: { matchLabels: labels },
    template: withMergePatch(getWorkloadTemplate(controller.holder()), { metadata: { labels } }),
  };
  if (cluster.get('apps/v1', 'ReplicaSet', 'shop', metadata.name) === null)
    cluster.apply([{ apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec }]);
  const observed = {
    observedGeneration: String(controller.object().metadata.generation),
    ...(controller.holder().kind === 'Deployment' && {
      workloadObservedGeneration: String(controller.holder().metadata.generation),
    }),
  };
  patchClusterObject(cluster, controller.object(), {
    status: { ...computeNextRolloutStatus(cluster, controller), ...observed },
  });
  for (const replicaSet of cluster.list('apps/v1', 'ReplicaSet', 'shop'))
    patchClusterObject(cluster, replicaSet, {
      spec: {
        replicas: computeReplicaSetSize(
          replicaSet.metadata.labels?.[HASH_LABEL],
          viewStatus<Status>(controller.object()),
        ),
      },
    });
};

/**
 * Starts a mock Argo Rollouts controller. With `usesWorkloadRef`, the pod template is in a Deployment that the Rollout
 * references.
 */
export const startMockArgoRollouts = (cluster: SandboxCluster, usesWorkloadRef = false): MockRolloutController => {
  const [deployment = {}, ...others] = buildShopObjects({ replicas: 0 });
  const reference = {
    template: null,
    selector: null,
    workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
  };
  const spec = { replicas: 4, strategy: { canary: { steps: STEPS } }, ...(usesWorkloadRef ? reference : {}) };
  const rollout = withMergePatch(deployment, { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', spec });
  cluster.apply([rollout, ...others, ...(usesWorkloadRef ? [deployment] : [])]);
  const object = createObjectGetter(cluster, rollout.apiVersion, 'Rollout');
  const controller: MockRolloutController = {
    isDown: false,
    object,
    holder: usesWorkloadRef ? createObjectGetter(cluster, 'apps/v1', 'Deployment') : object,
    stableImage: () =>
      getTemplateImage(
        createObjectGetter(cluster, 'apps/v1', 'ReplicaSet', `checkout-${viewStatus<Status>(object()).stableRS}`)(),
      ),
  };
  reconcileArgoRollout(cluster, controller);
  return reconcilePeriodically(cluster, 2_000, controller, () => reconcileArgoRollout(cluster, controller));
};
