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

/**
 * The script reads the pod template from the Rollout when it runs. The template may hold secrets, so it is not printed.
 */
const buildCreateDeploymentCommands = ({ rollout, deployment }: Scene): readonly string[] => {
  const [spec, strategy] = [specOf(rollout), getRolloutStrategy(rollout)];
  const pickSetFields = (field: Field, ...keys: readonly string[]): object =>
    Object.fromEntries(
      keys
        .map((key) => at(field, key))
        .filter(isGiven)
        .map((subfield) => [keyOf(subfield), subfield.value]),
    );
  const rollingUpdate = pickSetFields(strategy, 'maxSurge', 'maxUnavailable');
  const extraSpec = {
    ...pickSetFields(spec, 'minReadySeconds', 'revisionHistoryLimit', 'progressDeadlineSeconds'),
    ...(Object.keys(rollingUpdate).length > 0 ? { strategy: { rollingUpdate } } : {}),
    ...(Object.keys(getStableMetadataLabels(rollout)).length > 0
      ? { template: { metadata: { labels: getStableMetadataLabels(rollout) } } }
      : {}),
  };
  const manifest = [
    `${kubectlIn(rollout)} create -f - <<EOF`,
    `{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "${deployment.name}"}, "spec": {"replicas": 0,`,
    ` "selector": ${current(rollout, 'spec.selector')},`,
    ` "template": ${current(rollout, 'spec.template')}}}`,
    'EOF',
  ];
  return [manifest.join('\n'), ...(Object.keys(extraSpec).length > 0 ? [patch(deployment, { spec: extraSpec })] : [])];
};

/**
 * The script waits until Argo Rollouts has observed the patch, because the controller would otherwise undo the
 * following commands.
 */
const buildPatchAndWaitCommands = (rollout: Source, operation: object): readonly string[] => [
  patch(rollout, [operation]),
  kubectl(
    'wait',
    rollout,
    `--for=jsonpath='{.status.observedGeneration}'="${current(rollout, 'metadata.generation')}"`,
    '--timeout=5m',
  ),
];

const buildStartDeploymentCommands = (state: Scene): readonly string[] => {
  const { rollout, deployment, sources } = state;
  const isScaledDownByArgo = !['', 'never'].includes(textAt(specOf(rollout), 'workloadRef', 'scaleDown'));
  return [
    `replicas=${current(rollout, 'status.replicas')}`,
    ...(hasWorkloadRef(rollout) ? [] : buildCreateDeploymentCommands(state)),
    ...(isScaledDownByArgo ? buildPatchAndWaitCommands(rollout, addAt('/spec/workloadRef/scaleDown', 'never')) : []),
    ...scalersOf(deployment, sources).map(hold),
    ...started(deployment),
  ];
};

const buildDetachRolloutCommands = ({ rollout, services, rule, rerouted }: Scene): readonly string[] => {
  const labels = getStableMetadataLabels(rollout);
  const subsets =
    rule === null
      ? []
      : itemsOf(at(specOf(rule), 'subsets')).filter((subset) => isGiven(at(subset, 'labels', ROLLOUTS_HASH_LABEL)));
  const subsetOperations = subsets.flatMap((subset) => [
    testOf(pointerOf(at(subset, 'name')), textAt(subset, 'name')),
    addAt(pointerOf(at(subset, 'labels')), withoutRolloutsHashLabel(at(subset, 'labels'))),
  ]);
  return [
    ...buildPatchAndWaitCommands(
      rollout,
      addAt('/spec/strategy', { canary: Object.keys(labels).length > 0 ? { stableMetadata: { labels } } : {} }),
    ),
    ...services
      .filter(hasRolloutsHashSelector)
      .map((service) =>
        patch(service, {
          metadata: { annotations: { [MANAGED_BY_ROLLOUTS_ANNOTATION]: null } },
          spec: { selector: { [ROLLOUTS_HASH_LABEL]: null } },
        }),
      ),
    // A TrafficSplit is owned by the Rollout, and would be garbage-collected with it.
    ...rerouted
      .filter(({ route }) => isOwnedBy(route, rollout))
      .map(({ route }) => patch(route, [removeAt('/metadata/ownerReferences')])),
    ...rerouteCommands(rerouted),
    // The script waits for the proxies, because a proxy with the old subset would not find any of the new pods.
    ...(rule === null || subsetOperations.length === 0 ? [] : [patch(rule, subsetOperations), DRAIN]),
  ];
};

const buildDrainRolloutPodsCommands = ({ deployment, own }: Scene): readonly string[] => {
  const replicaSetsJsonPath = String.raw`'{range .items[?(@.spec.replicas>0)]}{.metadata.ownerReferences[0].name} {.metadata.labels.pod-template-hash}{"\n"}{end}'`;
  if (own.length === 0) return [];
  return [
    `hash=$(${kubectlIn(deployment)} get replicasets -l pod-template-hash -o jsonpath=${replicaSetsJsonPath} | awk -v name=${word(deployment.name)} '$1 == name { print $2 }')`,
    'test -n "$hash"',
    ...own.map((service) => patchWith(service, '{"spec":{"selector":{"pod-template-hash":"$hash"}}}')),
    DRAIN,
  ];
};

const buildArgoCutoverSteps = (state: Scene): readonly Move[] => {
  const { rollout, deployment, sources, own, rerouted, spare } = state;
  const scaleTargetRef = { apiVersion: DEPLOYMENT.apiVersion, kind: DEPLOYMENT.kind, name: deployment.name };
  const routeGuards = written(rerouted).map(({ route }) => unchanged(route, 'metadata.generation'));
  return [
    { why: GUARD, commands: [unchanged(rollout, 'status.phase', 'status.currentPodHash'), ...routeGuards] },
    {
      why: "Start the Deployment with the Rollout's pod template and replica count.",
      commands: buildStartDeploymentCommands(state),
    },
    {
      why: 'Detach the Services and route from the Rollout. Both sets of pods serve traffic.',
      commands: buildDetachRolloutCommands(state),
    },
    {
      why: "Point the Services at the Deployment's pods only, and wait for proxies to update.",
      commands: buildDrainRolloutPodsCommands(state),
    },
    {
      why: 'Delete the Rollout, its pods and the objects that only it used.',
      commands: [
        kubectl('delete', rollout, '--cascade=foreground'),
        ...spare.map((service) => kubectl('delete', service)),
      ],
    },
    {
      why: "Restore the Services' original selectors. Do not skip this, or they will not select the next version.",
      commands: own
        .filter((service) => !spare.includes(service))
        .map((service) => patch(service, { spec: { selector: { 'pod-template-hash': null } } })),
    },
    {
      why: 'Point the autoscaler at the Deployment.',
      commands: [
        ...scalersOf(rollout, sources).map((autoscaler) => patch(autoscaler, { spec: { scaleTargetRef } })),
        ...scalersOf(deployment, sources).flatMap((autoscaler) => free(autoscaler)),
      ],
    },
  ];
};

/** Plans the cutover from an Argo Rollout to a Deployment. `context` must contain only the Rollout's namespace. */
export const leaveArgo = (rollout: Source, context: World): Leaving => {
  const state = collectArgoCutoverState(rollout, context);
  const blocker = findArgoCutoverBlocker(state);
  if (blocker !== null) return problem(blocker);
  const { services, own, rerouted, deployment, spare } = state;
  const canary = textAt(getRolloutStrategy(rollout), 'canaryService');
  const keptServiceNote = `The Service \`${canary}\` is kept, because its backend entry was not found in any route in this namespace. Delete it once nothing refers to it.`;
  const routes = written(rerouted).map(({ route }) => route);
  return ok({
    before: [
      ...ownerNotes([rollout, ...services, ...routes]),
      ...services
        .filter((service) => !own.includes(service))
        .map(
          (service) =>
            `\`${titleOf(service)}\` also selects other pods and is left unchanged. The Rollout's pods leave it as in a rolling update.`,
        ),
    ],
    moves: buildArgoCutoverSteps(state),
    after: [
      ...(canary === '' || spare.length > 0 ? [] : [stillNamed(rerouted, canary) ?? keptServiceNote]),
      `In your manifests, replace the Rollout with the Deployment \`${deployment.name}\`, including its \`replicas\`.`,
      ...spare.map((service) => `Remove \`${titleOf(service)}\` from your manifests.`),
      ...[...routes, ...scalersOf(rollout, state.sources)].map(
        (source) => `Update \`${titleOf(source)}\` in your manifests to match the cluster.`,
      ),
    ],
  });
};

// Argo Rollouts manages this label and this annotation. Source: argo-rollouts 9f8d111, service/service.go and
// rollout/trafficrouting/istio/controller.go.
const ROLLOUTS_HASH_LABEL = 'rollouts-pod-template-hash';
const MANAGED_BY_ROLLOUTS_ANNOTATION = 'argo-rollouts.argoproj.io/managed-by-rollouts';

type Labels = Readonly<Record<string, string>>;

export interface Scene {
  readonly rollout: Source;
  readonly deployment: Named;
  /** All objects that were read from the Rollout's namespace. */
  readonly sources: readonly Source[];
  /** The Services that select the Rollout's pods. */
  readonly services: readonly Source[];
  /** The Services that select the Rollout's pods and no other pods. */
  readonly own: readonly Source[];
  readonly rule: Source | null;
  readonly rerouted: readonly Rerouted[];
  /** The canary Service, if nothing refers to it after the cutover. */
  readonly spare: readonly Source[];
}

const getRolloutStrategy = (rollout: Source): Field => strategyOf(specOf(rollout));
const hasWorkloadRef = (rollout: Source): boolean => isGiven(at(specOf(rollout), 'workloadRef'));
const getDestinationRuleSettings = (rollout: Source): Field =>
  at(getRolloutStrategy(rollout), 'trafficRouting', 'istio', 'destinationRule');
const withoutRolloutsHashLabel = ({ value }: Field): Labels =>
  Object.fromEntries(Object.entries(texts(value)).filter(([key]) => key !== ROLLOUTS_HASH_LABEL));

/** Returns the labels that Argo Rollouts adds to the stable or active pods. A Service may select by them. */
const getStableMetadataLabels = (rollout: Source): Labels =>
  texts(
    at(
      getRolloutStrategy(rollout),
      keyOf(getRolloutStrategy(rollout)) === 'canary' ? 'stableMetadata' : 'activeMetadata',
      'labels',
    ).value,
  );

const isPodOfRollout = (pod: Source, rollout: Source): boolean => {
  const metadata = at(wholeOf(pod), 'metadata');
  const owner = textAt(metadata, 'ownerReferences', 0, 'name');
  const deploymentReplicaSet = `${deploymentNameOf(specOf(rollout))}-${textAt(metadata, 'labels', 'pod-template-hash')}`;
  return (
    owner === `${rollout.name}-${textAt(metadata, 'labels', ROLLOUTS_HASH_LABEL)}` || owner === deploymentReplicaSet
  );
};

/**
 * Lists the pods that a Service selects once Argo's hash label is removed from its selector. Terminated pods are
 * excluded.
 */
const listPodsSelectedByService = (service: Source, sources: readonly Source[]): readonly Source[] => {
  const selector = at(specOf(service), 'selector');
  const isPodSelected = (pod: Source): boolean =>
    matches(
      { matchLabels: withoutRolloutsHashLabel(selector), matchExpressions: [] },
      texts(at(wholeOf(pod), 'metadata', 'labels').value),
    );
  const isPodTerminated = (pod: Source): boolean =>
    ['Succeeded', 'Failed'].includes(textAt(wholeOf(pod), 'status', 'phase'));
  return partsOf(selector).length === 0
    ? []
    : sources.filter((source) => isA(source, POD) && !isPodTerminated(source) && isPodSelected(source));
};

const hasRolloutsHashSelector = (service: Source): boolean =>
  isGiven(at(specOf(service), 'selector', ROLLOUTS_HASH_LABEL));

const findArgoCutoverBlocker = ({ rollout, deployment, sources, services, own }: Scene): string | null => {
  const [status, strategy] = [at(wholeOf(rollout), 'status'), getRolloutStrategy(rollout)];
  if (textAt(status, 'phase') === '')
    return 'The Rollout has no `status.phase`. Its controller is missing, or too old to report when it has released the Services.';
  if (textAt(status, 'phase') !== 'Healthy' || textAt(status, 'stableRS') !== textAt(status, 'currentPodHash'))
    return `The Rollout is \`${textAt(status, 'phase')}\`, so its template may differ from the serving pods. Let the rollout finish, or revert it if it was aborted, then rerun \`migrate\`.`;
  if (numberAt(specOf(rollout), 'replicas') === 0)
    return 'The Rollout has no pods, so you can replace it with a Deployment directly.';
  const plugins = partsOf(at(strategy, 'trafficRouting', 'plugins')).filter(
    (plugin) => !/gatewayapi|contour|openshift/i.test(keyOf(plugin)),
  );
  const unsupportedField = [at(strategy, 'pingPong'), at(strategy, 'trafficRouting', 'appMesh'), ...plugins].find(
    isGiven,
  );
  if (unsupportedField !== undefined) return `Cutover is not supported for \`${keyOf(unsupportedField)}\`.`;
  const deploymentExists = named(sources, rollout, DEPLOYMENT, deployment.name) !== null;
  if (deploymentExists !== hasWorkloadRef(rollout))
    return `The Deployment \`${deployment.name}\` ${deploymentExists ? 'already exists next to the Rollout. Delete it if it is a leftover' : 'does not exist. Apply it'}, then rerun \`migrate\`.`;
  const overbroadService = services.find(
    (service) =>
      hasRolloutsHashSelector(service) &&
      (!own.includes(service) || partsOf(at(specOf(service), 'selector')).length === 1),
  );
  if (overbroadService !== undefined)
    return `Only Argo's hash limits \`${titleOf(overbroadService)}\` to these pods. Give it a selector that matches only them, then rerun \`migrate\`.`;
  return hasWorkloadRef(rollout) && Object.keys(getStableMetadataLabels(rollout)).length > 0
    ? "Argo adds pod labels that the Deployment's pods would lack. Move them from the strategy to the pod template, release that change, then rerun `migrate`."
    : null;
};

const collectArgoCutoverState = (rollout: Source, context: World): Scene => {
  const { sources } = context;
  const belongsToRollout = (pod: Source): boolean => isPodOfRollout(pod, rollout);
  // A Service that selects a different pod template hash belongs to another Rollout.
  const hashes = ['', textAt(wholeOf(rollout), 'status', 'stableRS')];
  const services = sources.filter(
    (source) =>
      isA(source, SERVICE) &&
      hashes.includes(textAt(specOf(source), 'selector', ROLLOUTS_HASH_LABEL)) &&
      listPodsSelectedByService(source, sources).some(belongsToRollout),
  );
  const rule = named(sources, rollout, DESTINATION_RULE, textAt(getDestinationRuleSettings(rollout), 'name'));
  const stable = rule === null ? '' : (textAt(specOf(rule), 'host').split('.')[0] ?? '');
  const canary = textAt(getRolloutStrategy(rollout), 'canaryService');
  // The canary Ingress for ingress-nginx is deleted with the Rollout, so it needs no patch.
  const routes = routesIn(context).filter((route) => !(isOwnedBy(route, rollout) && route.type.startsWith('Ingress.')));
  const rerouted = reroute(routes, {
    from: stable,
    to: stable,
    canary,
    canarySubset: textAt(getDestinationRuleSettings(rollout), 'canarySubsetName'),
  });
  // If no route to the canary Service was found, an unread route, for example in another namespace, may still refer to
  // it.
  const isRouteRead = written(rerouted).length > 0 || routes.length < routesIn(context).length;
  const isUnusedCanaryService = (source: Source): boolean =>
    isA(source, SERVICE) && source.name === canary && stillNamed(rerouted, canary) === null;
  return {
    rollout,
    deployment: { type: typeOf(DEPLOYMENT), name: deploymentNameOf(specOf(rollout)), namespace: rollout.namespace },
    sources,
    services,
    own: services.filter((service) => listPodsSelectedByService(service, sources).every(belongsToRollout)),
    rule,
    rerouted,
    spare:
      isRouteRead || !isGiven(at(getRolloutStrategy(rollout), 'trafficRouting'))
        ? sources.filter(isUnusedCanaryService)
        : [],
  };
};
