import type { RunningAction } from '../../harness/action.ts';
import { type KubeObject, listAt, numberAt, textAt } from '../../harness/json.ts';
import { collectionOf } from '../../harness/kinds.ts';
import { paths } from '../../harness/kube.ts';
import { deployment } from '../../harness/objects.ts';
import { type CheckCase, type CheckContext, type Outcome, type Release, release } from './case.ts';
import { claimGivenBack, PAIR } from './pair.ts';
import { foreignObject, shopObjects } from './surroundings.ts';

// `kubectl expose` and `helm create` give Service and Deployment one selector, so stable's finds the canary's pods too.

const PODS = 3;
const SELECTOR = { matchLabels: { app: 'checkout' } };

const neighbours = (namespace: string): readonly KubeObject[] => {
  const metadata = { name: 'checkout', namespace };
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' };
  return [
    foreignObject('autoscaling/v2', 'HorizontalPodAutoscaler', metadata, {
      spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 8 },
    }),
    foreignObject('policy/v1', 'PodDisruptionBudget', metadata, { spec: { selector: SELECTOR, maxUnavailable: 1 } }),
  ];
};

const pairOf = (namespace: string): KubeObject => {
  const other = deployment({ namespace, name: 'checkout', version: '1.0', replicas: 1, podLabels: { track: 'b' } });
  return { ...other, metadata: { ...other.metadata, name: PAIR } };
};

/** What the controllers made of it while the rollout ran, from watches. */
interface Followed {
  /** Of each ReplicaSet and pod. */
  readonly owners: Map<string, Set<string>>;
  readonly sizes: Set<number>;
  readonly bounds: Set<string>;
  readonly budgeted: Set<number>;
}

const follow = async ({ kube, namespace }: CheckContext, seen: Followed, action: RunningAction): Promise<void> => {
  const owned = (object: KubeObject): void => {
    const { name } = object.metadata;
    const owner = textAt(listAt(object, 'metadata', 'ownerReferences')[0], 'name');
    seen.owners.set(name, new Set([...(seen.owners.get(name) ?? []), owner]));
  };
  const stops = await Promise.all([
    kube.watch(paths.replicaSets(namespace), null, owned),
    kube.watch(paths.pods(namespace), null, owned),
    kube.watch(paths.deployments(namespace), 'checkout', (one) => seen.sizes.add(numberAt(one, 'spec', 'replicas'))),
    kube.watch(collectionOf('HorizontalPodAutoscaler', namespace), 'checkout', (one) =>
      seen.bounds.add(`${numberAt(one, 'spec', 'minReplicas')} to ${numberAt(one, 'spec', 'maxReplicas')}`),
    ),
    kube.watch(collectionOf('PodDisruptionBudget', namespace), 'checkout', (one) =>
      seen.budgeted.add(numberAt(one, 'status', 'expectedPods')),
    ),
  ]);
  await action.done;
  for (const stop of stops) stop();
};

const claimSideBySide = ({ claims }: CheckContext, { owners, sizes, bounds, budgeted }: Followed): void => {
  const moved = [...owners].filter(([, all]) => all.size > 1).map(([name, all]) => `${name}: ${[...all].join(', ')}`);
  claims.claim(
    'no ReplicaSet and no pod changes its owner',
    owners.size > PODS && moved.length === 0,
    moved.length === 0 ? `${owners.size} objects` : moved,
  );
  claims.claim("stable keeps its number of pods beside the canary's", [...sizes].join() === `${PODS}`, [...sizes]);
  claims.claim('both bounds of the autoscaler are held', bounds.has(`${PODS} to ${PODS}`), [...bounds]);
  claims.claim('the budget counts the pods of both sides', Math.max(...budgeted) > PODS, [...budgeted]);
};

type End = Pick<Release, 'version' | 'expect'>;

const sideBySide =
  (end: End, isPair: boolean) =>
  async (context: CheckContext): Promise<Outcome> => {
    const { namespace } = context;
    const seen: Followed = { owners: new Map(), sizes: new Set(), bounds: new Set(), budgeted: new Set() };
    const { outcome, opened } = await release(context, {
      ...end,
      foreign: neighbours(namespace),
      objects: [...shopObjects(namespace), ...(isPair ? [pairOf(namespace)] : [])],
      does: 'runs both side by side, and holds the autoscaler',
      inputs: { route: 'replicas', weights: '25, 50', ...(isPair && { 'canary-deployment': PAIR }) },
      except: isPair ? [`Deployment/${PAIR}`] : [],
      meanwhile: (_opened, action) => follow(context, seen, action),
    });
    claimSideBySide(context, seen);
    const kept = end.expect === 'promoted' ? end.version : '1.0';
    if (isPair) await claimGivenBack(context, opened.before.get(`Deployment/${PAIR}`), kept);
    return outcome;
  };

const GOOD: End = { version: '2.0', expect: 'promoted' };
const BAD: End = { version: '2.0-bad', expect: 'rolled-back' };
const ONE = 'Service and Deployment with one selector, an HPA and a PodDisruptionBudget, with route: replicas';
const TWO = `${ONE}; a second Deployment of that selector is kept by hand`;

export const cases: readonly CheckCase[] = [
  { check: 'autoscaling', name: 'same-selectors-good', what: ONE, run: sideBySide(GOOD, false) },
  { check: 'autoscaling', name: 'same-selectors-bad', what: ONE, run: sideBySide(BAD, false) },
  { check: 'pair', name: 'same-selectors-pair-good', what: TWO, run: sideBySide(GOOD, true) },
  { check: 'pair', name: 'same-selectors-pair-bad', what: TWO, run: sideBySide(BAD, true) },
];
