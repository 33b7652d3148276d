import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import { DEPLOYMENT } from '../../kube/objects/objects.ts';
import { ok, problem } from '../../util/units.ts';
import { at, type Field, isGiven, itemsOf, keyOf, type Source, specOf, textAt, titleOf } from '../read/field.ts';
import { isOwnedBy } from '../read/sources.ts';
import type { World } from '../release.ts';
import {
  HASH,
  isPinned,
  MANAGED,
  obstacle,
  refers,
  roleOf,
  type Scene,
  sceneOf,
  strategyIn,
  withoutHash,
} from './argo-scene.ts';
import {
  current,
  DRAIN,
  free,
  GUARD,
  hold,
  kubectl,
  kubectlIn,
  type Leaving,
  type Move,
  ownerNotes,
  patch,
  patchWith,
  scalersOf,
  started,
  unchanged,
  word,
} from './order.ts';
import { pointerOf, rerouteCommands, stillNamed, written } from './routes.ts';

/** Of the Rollout as it is when the script runs: its template may hold secrets, and is not printed. */
const created = ({ rollout, deployment }: Scene): readonly string[] => {
  const [spec, strategy] = [specOf(rollout), strategyIn(rollout)];
  const given = (field: Field, ...keys: readonly string[]): object =>
    Object.fromEntries(
      keys
        .map((key) => at(field, key))
        .filter(isGiven)
        .map((one) => [keyOf(one), one.value]),
    );
  const rollingUpdate = given(strategy, 'maxSurge', 'maxUnavailable');
  const more = {
    ...given(spec, 'minReadySeconds', 'revisionHistoryLimit', 'progressDeadlineSeconds'),
    ...(Object.keys(rollingUpdate).length > 0 ? { strategy: { rollingUpdate } } : {}),
    ...(Object.keys(roleOf(rollout)).length > 0 ? { template: { metadata: { labels: roleOf(rollout) } } } : {}),
  };
  const manifest = [
    `${kubectlIn(rollout)} create -f - <<EOF`,
    `{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "${deployment.name}"}, "spec": {"replicas": 0,`,
    ` "selector": ${current(rollout, 'spec.selector')},`,
    ` "template": ${current(rollout, 'spec.template')}}}`,
    'EOF',
  ];
  return [manifest.join('\n'), ...(Object.keys(more).length > 0 ? [patch(deployment, { spec: more })] : [])];
};

/** Until the controller has seen a change, it would undo what follows. */
const told = (rollout: Source, operation: object): readonly string[] => [
  patch(rollout, [operation]),
  kubectl(
    'wait',
    rollout,
    `--for=jsonpath='{.status.observedGeneration}'="${current(rollout, 'metadata.generation')}"`,
    '--timeout=5m',
  ),
];

const startCommands = (scene: Scene): readonly string[] => {
  const { rollout, deployment, sources } = scene;
  const isKeptDown = !['', 'never'].includes(textAt(specOf(rollout), 'workloadRef', 'scaleDown'));
  return [
    `replicas=${current(rollout, 'status.replicas')}`,
    ...(refers(rollout) ? [] : created(scene)),
    ...(isKeptDown ? told(rollout, addAt('/spec/workloadRef/scaleDown', 'never')) : []),
    ...scalersOf(deployment, sources).map(hold),
    ...started(deployment),
  ];
};

const letGo = ({ rollout, services, rule, rerouted }: Scene): readonly string[] => {
  const labels = roleOf(rollout);
  const subsets =
    rule === null ? [] : itemsOf(at(specOf(rule), 'subsets')).filter((one) => isGiven(at(one, 'labels', HASH)));
  const freed = subsets.flatMap((one) => [
    testOf(pointerOf(at(one, 'name')), textAt(one, 'name')),
    addAt(pointerOf(at(one, 'labels')), withoutHash(at(one, 'labels'))),
  ]);
  return [
    ...told(
      rollout,
      addAt('/spec/strategy', { canary: Object.keys(labels).length > 0 ? { stableMetadata: { labels } } : {} }),
    ),
    ...services
      .filter(isPinned)
      .map((one) =>
        patch(one, { metadata: { annotations: { [MANAGED]: null } }, spec: { selector: { [HASH]: null } } }),
      ),
    // A TrafficSplit is the Rollout's own, and would go with it.
    ...rerouted
      .filter(({ route }) => isOwnedBy(route, rollout))
      .map(({ route }) => patch(route, [removeAt('/metadata/ownerReferences')])),
    ...rerouteCommands(rerouted),
    // A proxy that still had the old subset would find none of the new pods in it.
    ...(rule === null || freed.length === 0 ? [] : [patch(rule, freed), DRAIN]),
  ];
};

const drained = ({ deployment, own }: Scene): readonly string[] => {
  const sets = String.raw`'{range .items[?(@.spec.replicas>0)]}{.metadata.ownerReferences[0].name} {.metadata.labels.pod-template-hash}{"\n"}{end}'`;
  if (own.length === 0) return [];
  return [
    `hash=$(${kubectlIn(deployment)} get replicasets -l pod-template-hash -o jsonpath=${sets} | awk -v name=${word(deployment.name)} '$1 == name { print $2 }')`,
    'test -n "$hash"',
    ...own.map((one) => patchWith(one, '{"spec":{"selector":{"pod-template-hash":"$hash"}}}')),
    DRAIN,
  ];
};

const movesOf = (scene: Scene): readonly Move[] => {
  const { rollout, deployment, sources, own, rerouted, spare } = scene;
  const scaleTargetRef = { apiVersion: DEPLOYMENT.apiVersion, kind: DEPLOYMENT.kind, name: deployment.name };
  const routes = written(rerouted).map(({ route }) => unchanged(route, 'metadata.generation'));
  return [
    { why: GUARD, commands: [unchanged(rollout, 'status.phase', 'status.currentPodHash'), ...routes] },
    { why: 'Start the Deployment, with the same pods as the Rollout and as many.', commands: startCommands(scene) },
    { why: 'Take Services and route from the Rollout. Both sets of pods serve.', commands: letGo(scene) },
    {
      why: "Keep the Services to the Deployment's pods, and give proxies the time to follow.",
      commands: drained(scene),
    },
    {
      why: 'Delete the Rollout with its pods, and what only it needed.',
      commands: [kubectl('delete', rollout, '--cascade=foreground'), ...spare.map((one) => kubectl('delete', one))],
    },
    {
      why: 'Give the Services their plain selectors. Do not leave this out: they would not find the next version.',
      commands: own
        .filter((one) => !spare.includes(one))
        .map((one) => patch(one, { spec: { selector: { 'pod-template-hash': null } } })),
    },
    {
      why: 'Let the autoscaler scale the Deployment.',
      commands: [
        ...scalersOf(rollout, sources).map((one) => patch(one, { spec: { scaleTargetRef } })),
        ...scalersOf(deployment, sources).flatMap((one) => free(one)),
      ],
    },
  ];
};

/** `world`: of the Rollout's namespace. */
export const leaveArgo = (rollout: Source, world: World): Leaving => {
  const scene = sceneOf(rollout, world);
  const why = obstacle(scene);
  if (why !== null) return problem(why);
  const { services, own, rerouted, deployment, spare } = scene;
  const canary = textAt(strategyIn(rollout), 'canaryService');
  const stays = `The Service \`${canary}\` stays: its entry was found in no route of this namespace. Delete it when nothing names it.`;
  const routes = written(rerouted).map(({ route }) => route);
  return ok({
    before: [
      ...ownerNotes([rollout, ...services, ...routes]),
      ...services
        .filter((one) => !own.includes(one))
        .map(
          (one) =>
            `\`${titleOf(one)}\` selects other pods too, and is left as it is: there the Rollout's pods end as in a rolling update.`,
        ),
    ],
    moves: movesOf(scene),
    after: [
      ...(canary === '' || spare.length > 0 ? [] : [stillNamed(rerouted, canary) ?? stays]),
      `In your manifests, put the Deployment \`${deployment.name}\`, with its \`replicas\`, in the place of the Rollout.`,
      ...spare.map((one) => `Take \`${titleOf(one)}\` out of them.`),
      ...[...routes, ...scalersOf(rollout, scene.sources)].map(
        (one) => `Write \`${titleOf(one)}\` there as the cluster has it now.`,
      ),
    ],
  });
};
