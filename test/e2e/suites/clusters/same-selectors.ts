import type { RunningAction } from '../../harness/action.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../harness/json.ts';
import { getCollectionPath } from '../../harness/kinds.ts';
import { apiPaths } from '../../harness/kube.ts';
import { buildAppDeployment } from '../../harness/objects.ts';
import {
  type ClusterCase,
  type ClusterCaseContext,
  type ClusterCaseOutcome,
  type ReleaseSetup,
  runReleaseUnderLoad,
} from './case.ts';
import { expectPairDeploymentRestored, PAIR_DEPLOYMENT_NAME } from './pair.ts';
import { buildForeignObject, buildStandardShopObjects } from './surroundings.ts';

// `kubectl expose` and `helm create` give the Service and the Deployment the same selector, so stable's selector
// matches the canary's pods too.

const STABLE_REPLICAS = 3;
const SELECTOR = { matchLabels: { app: 'checkout' } };

const buildHpaAndDisruptionBudget = (namespace: string): readonly KubeObject[] => {
  const metadata = { name: 'checkout', namespace };
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' };
  return [
    buildForeignObject('autoscaling/v2', 'HorizontalPodAutoscaler', metadata, {
      spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 8 },
    }),
    buildForeignObject('policy/v1', 'PodDisruptionBudget', metadata, {
      spec: { selector: SELECTOR, maxUnavailable: 1 },
    }),
  ];
};

const buildPairDeployment = (namespace: string): KubeObject => {
  const pairDeployment = buildAppDeployment({
    namespace,
    name: 'checkout',
    version: '1.0',
    replicas: 1,
    podLabels: { track: 'b' },
  });
  return { ...pairDeployment, metadata: { ...pairDeployment.metadata, name: PAIR_DEPLOYMENT_NAME } };
};

/** The changes by Kubernetes controllers that watches saw during the rollout. */
interface ControllerHistory {
  /** The owners that each ReplicaSet and pod has had, by object name. */
  readonly owners: Map<string, Set<string>>;
  readonly sizes: Set<number>;
  readonly bounds: Set<string>;
  readonly budgeted: Set<number>;
}

const recordControllerHistory = async (
  { kube, namespace }: ClusterCaseContext,
  history: ControllerHistory,
  action: RunningAction,
): Promise<void> => {
  const recordOwner = (object: KubeObject): void => {
    const { name } = object.metadata;
    const owner = getStringAtPath(getArrayAtPath(object, 'metadata', 'ownerReferences')[0], 'name');
    history.owners.set(name, new Set([...(history.owners.get(name) ?? []), owner]));
  };
  const stops = await Promise.all([
    kube.watch(apiPaths.replicaSets(namespace), null, recordOwner),
    kube.watch(apiPaths.pods(namespace), null, recordOwner),
    kube.watch(apiPaths.deployments(namespace), 'checkout', (stable) =>
      history.sizes.add(getNumberAtPath(stable, 'spec', 'replicas')),
    ),
    kube.watch(getCollectionPath('HorizontalPodAutoscaler', namespace), 'checkout', (hpa) =>
      history.bounds.add(
        `${getNumberAtPath(hpa, 'spec', 'minReplicas')} to ${getNumberAtPath(hpa, 'spec', 'maxReplicas')}`,
      ),
    ),
    kube.watch(getCollectionPath('PodDisruptionBudget', namespace), 'checkout', (budget) =>
      history.budgeted.add(getNumberAtPath(budget, 'status', 'expectedPods')),
    ),
  ]);
  await action.done;
  for (const stop of stops) stop();
};

const expectControllersUndisturbed = (
  { claims }: ClusterCaseContext,
  { owners, sizes, bounds, budgeted }: ControllerHistory,
): void => {
  const reownedObjects = [...owners]
    .filter(([, ownerNames]) => ownerNames.size > 1)
    .map(([name, ownerNames]) => `${name}: ${[...ownerNames].join(', ')}`);
  claims.claim(
    'no ReplicaSet or pod changes its owner',
    owners.size > STABLE_REPLICAS && reownedObjects.length === 0,
    reownedObjects.length === 0 ? `${owners.size} objects` : reownedObjects,
  );
  claims.claim("stable's replica count does not change", [...sizes].join() === `${STABLE_REPLICAS}`, [...sizes]);
  claims.claim(
    "the HPA's minReplicas and maxReplicas are both pinned",
    bounds.has(`${STABLE_REPLICAS} to ${STABLE_REPLICAS}`),
    [...bounds],
  );
  claims.claim('the PodDisruptionBudget counts the pods of both versions', Math.max(...budgeted) > STABLE_REPLICAS, [
    ...budgeted,
  ]);
};

type ExpectedRelease = Pick<ReleaseSetup, 'version' | 'expect'>;

const createSameSelectorRunner =
  (expected: ExpectedRelease, isPair: boolean) =>
  async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
    const { namespace } = context;
    const history: ControllerHistory = { owners: new Map(), sizes: new Set(), bounds: new Set(), budgeted: new Set() };
    const { outcome, opened } = await runReleaseUnderLoad(context, {
      ...expected,
      foreign: buildHpaAndDisruptionBudget(namespace),
      objects: [...buildStandardShopObjects(namespace), ...(isPair ? [buildPairDeployment(namespace)] : [])],
      behaviour: 'runs both versions behind one Service, and pins the HPA',
      inputs: { route: 'replicas', weights: '25, 50', ...(isPair && { 'canary-deployment': PAIR_DEPLOYMENT_NAME }) },
      except: isPair ? [`Deployment/${PAIR_DEPLOYMENT_NAME}`] : [],
      duringRelease: (_opened, action) => recordControllerHistory(context, history, action),
    });
    expectControllersUndisturbed(context, history);
    const finalVersion = expected.expect === 'promoted' ? expected.version : '1.0';
    if (isPair)
      await expectPairDeploymentRestored(
        context,
        opened.before.get(`Deployment/${PAIR_DEPLOYMENT_NAME}`),
        finalVersion,
      );
    return outcome;
  };

const GOOD_RELEASE: ExpectedRelease = { version: '2.0', expect: 'promoted' };
const BAD_RELEASE: ExpectedRelease = { version: '2.0-bad', expect: 'rolled-back' };
const SHARED_SELECTOR_DESCRIPTION =
  'a Service and a Deployment with the same selector, an HPA and a PodDisruptionBudget, with route: replicas';
const PAIR_DESCRIPTION = `${SHARED_SELECTOR_DESCRIPTION}; a second, user-managed Deployment has that selector too`;

export const sameSelectorCases: readonly ClusterCase[] = [
  {
    check: 'autoscaling',
    name: 'same-selectors-good',
    description: SHARED_SELECTOR_DESCRIPTION,
    run: createSameSelectorRunner(GOOD_RELEASE, false),
  },
  {
    check: 'autoscaling',
    name: 'same-selectors-bad',
    description: SHARED_SELECTOR_DESCRIPTION,
    run: createSameSelectorRunner(BAD_RELEASE, false),
  },
  {
    check: 'pair',
    name: 'same-selectors-pair-good',
    description: PAIR_DESCRIPTION,
    run: createSameSelectorRunner(GOOD_RELEASE, true),
  },
  {
    check: 'pair',
    name: 'same-selectors-pair-bad',
    description: PAIR_DESCRIPTION,
    run: createSameSelectorRunner(BAD_RELEASE, true),
  },
];
