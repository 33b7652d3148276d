import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import { DEPLOYMENT, POD, SERVICE } from '../../kube/objects/objects.ts';
import { ok, problem } from '../../util/units.ts';
import { matches } from '../../workloads/deployment/read/selectors.ts';
import { texts } from '../../workloads/deployment/read/shape.ts';
import { deploymentNameOf, strategyOf } from '../argo/rollout.ts';
import {
  at,
  type Field,
  isGiven,
  itemsOf,
  keyOf,
  numberAt,
  partsOf,
  type Source,
  specOf,
  textAt,
  titleOf,
  wholeOf,
} from '../read/field.ts';
import { DESTINATION_RULE, isA, isOwnedBy, named, typeOf } from '../read/sources.ts';
import type { World } from '../release.ts';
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
  type Named,
  ownerNotes,
  patch,
  patchWith,
  scalersOf,
  started,
  unchanged,
  word,
} from './order.ts';
import { pointerOf, type Rerouted, reroute, rerouteCommands, routesIn, stillNamed, written } from './routes.ts';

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
const patchAndWait = (rollout: Source, operation: object): readonly string[] => [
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
    ...(isKeptDown ? patchAndWait(rollout, addAt('/spec/workloadRef/scaleDown', 'never')) : []),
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
    ...patchAndWait(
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
    { why: "Start the Deployment with the Rollout's pod template and replica count.", commands: startCommands(scene) },
    { why: 'Detach the Services and route from the Rollout. Both sets of pods serve traffic.', commands: letGo(scene) },
    {
      why: "Point the Services at the Deployment's pods only, and wait for proxies to update.",
      commands: drained(scene),
    },
    {
      why: 'Delete the Rollout, its pods and the objects that only it used.',
      commands: [kubectl('delete', rollout, '--cascade=foreground'), ...spare.map((one) => kubectl('delete', one))],
    },
    {
      why: "Restore the Services' original selectors. Do not skip this, or they will not select the next version.",
      commands: own
        .filter((one) => !spare.includes(one))
        .map((one) => patch(one, { spec: { selector: { 'pod-template-hash': null } } })),
    },
    {
      why: 'Point the autoscaler at the Deployment.',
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
  const stays = `The Service \`${canary}\` is kept, because its backend entry was not found in any route in this namespace. Delete it once nothing refers to it.`;
  const routes = written(rerouted).map(({ route }) => route);
  return ok({
    before: [
      ...ownerNotes([rollout, ...services, ...routes]),
      ...services
        .filter((one) => !own.includes(one))
        .map(
          (one) =>
            `\`${titleOf(one)}\` also selects other pods and is left unchanged. The Rollout's pods leave it as in a rolling update.`,
        ),
    ],
    moves: movesOf(scene),
    after: [
      ...(canary === '' || spare.length > 0 ? [] : [stillNamed(rerouted, canary) ?? stays]),
      `In your manifests, replace the Rollout with the Deployment \`${deployment.name}\`, including its \`replicas\`.`,
      ...spare.map((one) => `Remove \`${titleOf(one)}\` from your manifests.`),
      ...[...routes, ...scalersOf(rollout, scene.sources)].map(
        (one) => `Update \`${titleOf(one)}\` in your manifests to match the cluster.`,
      ),
    ],
  });
};

// What the controller writes and takes back: argo-rollouts 9f8d111, service/service.go and rollout/trafficrouting/istio/controller.go.
const HASH = 'rollouts-pod-template-hash';
const MANAGED = 'argo-rollouts.argoproj.io/managed-by-rollouts';

type Labels = Readonly<Record<string, string>>;

export interface Scene {
  readonly rollout: Source;
  readonly deployment: Named;
  /** Of its namespace. */
  readonly sources: readonly Source[];
  /** That select its pods. */
  readonly services: readonly Source[];
  /** Those of them that select no others. */
  readonly own: readonly Source[];
  readonly rule: Source | null;
  readonly rerouted: readonly Rerouted[];
  readonly spare: readonly Source[];
}

const strategyIn = (rollout: Source): Field => strategyOf(specOf(rollout));
const refers = (rollout: Source): boolean => isGiven(at(specOf(rollout), 'workloadRef'));
const subsetsOf = (rollout: Source): Field => at(strategyIn(rollout), 'trafficRouting', 'istio', 'destinationRule');
const withoutHash = ({ value }: Field): Labels =>
  Object.fromEntries(Object.entries(texts(value)).filter(([key]) => key !== HASH));

/** Labels that the controller puts on the pods that serve; a Service may select by them. */
const roleOf = (rollout: Source): Labels =>
  texts(
    at(strategyIn(rollout), keyOf(strategyIn(rollout)) === 'canary' ? 'stableMetadata' : 'activeMetadata', 'labels')
      .value,
  );

const isPodOf = (pod: Source, rollout: Source): boolean => {
  const metadata = at(wholeOf(pod), 'metadata');
  const owner = textAt(metadata, 'ownerReferences', 0, 'name');
  const ofDeployment = `${deploymentNameOf(specOf(rollout))}-${textAt(metadata, 'labels', 'pod-template-hash')}`;
  return owner === `${rollout.name}-${textAt(metadata, 'labels', HASH)}` || owner === ofDeployment;
};

/** The pods that a Service has once the hash is out of its selector. */
const podsBehind = (service: Source, sources: readonly Source[]): readonly Source[] => {
  const selector = at(specOf(service), 'selector');
  const isSelected = (pod: Source): boolean =>
    matches(
      { matchLabels: withoutHash(selector), matchExpressions: [] },
      texts(at(wholeOf(pod), 'metadata', 'labels').value),
    );
  const isOver = (pod: Source): boolean => ['Succeeded', 'Failed'].includes(textAt(wholeOf(pod), 'status', 'phase'));
  return partsOf(selector).length === 0
    ? []
    : sources.filter((one) => isA(one, POD) && !isOver(one) && isSelected(one));
};

const isPinned = (service: Source): boolean => isGiven(at(specOf(service), 'selector', HASH));

const obstacle = ({ rollout, deployment, sources, services, own }: Scene): string | null => {
  const [status, strategy] = [at(wholeOf(rollout), 'status'), strategyIn(rollout)];
  if (textAt(status, 'phase') === '')
    return 'The Rollout has no `status.phase`. Its controller is missing, or too old to report when it has released the Services.';
  if (textAt(status, 'phase') !== 'Healthy' || textAt(status, 'stableRS') !== textAt(status, 'currentPodHash'))
    return `The Rollout is \`${textAt(status, 'phase')}\`, so its template may differ from the serving pods. Let the rollout finish, or revert it if it was aborted, then rerun \`migrate\`.`;
  if (numberAt(specOf(rollout), 'replicas') === 0)
    return 'The Rollout has no pods, so you can replace it with a Deployment directly.';
  const plugins = partsOf(at(strategy, 'trafficRouting', 'plugins')).filter(
    (one) => !/gatewayapi|contour|openshift/i.test(keyOf(one)),
  );
  const unknown = [at(strategy, 'pingPong'), at(strategy, 'trafficRouting', 'appMesh'), ...plugins].find(isGiven);
  if (unknown !== undefined) return `Cutover is not supported for \`${keyOf(unknown)}\`.`;
  const exists = named(sources, rollout, DEPLOYMENT, deployment.name) !== null;
  if (exists !== refers(rollout))
    return `The Deployment \`${deployment.name}\` ${exists ? 'already exists next to the Rollout. Delete it if it is a leftover' : 'does not exist. Apply it'}, then rerun \`migrate\`.`;
  const loose = services.find(
    (one) => isPinned(one) && (!own.includes(one) || partsOf(at(specOf(one), 'selector')).length === 1),
  );
  if (loose !== undefined)
    return `Only Argo's hash limits \`${titleOf(loose)}\` to these pods. Give it a selector that matches only them, then rerun \`migrate\`.`;
  return refers(rollout) && Object.keys(roleOf(rollout)).length > 0
    ? "Argo adds pod labels that the Deployment's pods would lack. Move them from the strategy to the pod template, release that change, then rerun `migrate`."
    : null;
};

const sceneOf = (rollout: Source, world: World): Scene => {
  const { sources } = world;
  const isMine = (pod: Source): boolean => isPodOf(pod, rollout);
  // One with another hash is another Rollout's.
  const hashes = ['', textAt(wholeOf(rollout), 'status', 'stableRS')];
  const services = sources.filter(
    (one) =>
      isA(one, SERVICE) &&
      hashes.includes(textAt(specOf(one), 'selector', HASH)) &&
      podsBehind(one, sources).some(isMine),
  );
  const rule = named(sources, rollout, DESTINATION_RULE, textAt(subsetsOf(rollout), 'name'));
  const stable = rule === null ? '' : (textAt(specOf(rule), 'host').split('.')[0] ?? '');
  const canary = textAt(strategyIn(rollout), 'canaryService');
  // The second Ingress for ingress-nginx goes with the Rollout.
  const routes = routesIn(world).filter((one) => !(isOwnedBy(one, rollout) && one.type.startsWith('Ingress.')));
  const rerouted = reroute(routes, {
    from: stable,
    to: stable,
    canary,
    canarySubset: textAt(subsetsOf(rollout), 'canarySubsetName'),
  });
  // A route that was not seen, as one of another namespace, may still name the Service.
  const isRouteRead = written(rerouted).length > 0 || routes.length < routesIn(world).length;
  const isSpare = (one: Source): boolean =>
    isA(one, SERVICE) && one.name === canary && stillNamed(rerouted, canary) === null;
  return {
    rollout,
    deployment: { type: typeOf(DEPLOYMENT), name: deploymentNameOf(specOf(rollout)), namespace: rollout.namespace },
    sources,
    services,
    own: services.filter((one) => podsBehind(one, sources).every(isMine)),
    rule,
    rerouted,
    spare: isRouteRead || !isGiven(at(strategyIn(rollout), 'trafficRouting')) ? sources.filter(isSpare) : [],
  };
};
