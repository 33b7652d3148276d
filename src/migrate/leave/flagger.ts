import { DEPLOYMENT, SERVICE } from '../../kube/objects/objects.ts';
import { canonical } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { apexOf, stableServiceOf } from '../flagger/provider.ts';
import { at, itemsOf, keyOf, numberAt, partsOf, type Source, specOf, textAt, titleOf, wholeOf } from '../read/field.ts';
import { CANARY, DESTINATION_RULE, isA, isOwnedBy, named } from '../read/sources.ts';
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
  scalersOf,
  started,
  unchanged,
} from './order.ts';
import { type Rerouted, reroute, rerouteCommands, routesIn, stillNamed, written } from './routes.ts';

// Plans the cutover from Flagger. The objects that Flagger creates and owns are defined in flagger 1.44.0,
// pkg/canary/deployment_controller.go and pkg/router/.

interface FlaggerCutoverState {
  readonly canary: Source;
  readonly target: Source;
  readonly primary: Source;
  /** All objects that were read from the Canary's namespace. */
  readonly sources: readonly Source[];
  readonly rerouted: readonly Rerouted[];
  /** The objects that Flagger created and that are unused after the cutover. */
  readonly spare: readonly Source[];
}

const FLAGGER_FINALIZER = 'finalizer.flagger.app';
/**
 * These providers select the primary's pods through their own resources instead of a Service, so no cutover script is
 * generated.
 */
const PROVIDERS_WITHOUT_CUTOVER = ['appmesh', 'gloo', 'kuma', 'knative'];

const NO_ROUTE_REASON =
  'No route managed by Flagger was found. If Flagger runs without a router, set `provider: kubernetes` on the Canary, then rerun `migrate`.';

const serializeNormalizedPodSpec = (deployment: Source): string =>
  canonical(at(specOf(deployment), 'template', 'spec').value).replaceAll('-primary"', '"');

const findFlaggerCutoverBlocker = (canary: Source, target: Source, primary: Source): string | null => {
  const status = at(wholeOf(canary), 'status');
  if (!['Initialized', 'Succeeded', 'Failed'].includes(textAt(status, 'phase')) || numberAt(status, 'canaryWeight'))
    return `A rollout is in progress (\`${textAt(status, 'phase')}\`). Rerun \`migrate\` when it has finished.`;
  return serializeNormalizedPodSpec(target) === serializeNormalizedPodSpec(primary)
    ? null
    : `\`${titleOf(target)}\` differs from the serving pods, for example after a failed release. A cutover would send it all traffic. Revert it to match \`${primary.name}\`, then rerun \`migrate\`.`;
};

/** Lists the ConfigMaps and Secrets that Flagger copies for the primary, as `configmap/NAME` and `secret/NAME`. */
const listTrackedConfigs = (canary: Source): readonly string[] =>
  partsOf(at(wholeOf(canary), 'status', 'trackedConfigs')).map(keyOf);

const toConfigObjectRef = ({ namespace }: Source, key: string, suffix = ''): Named => ({
  type: key.startsWith('secret/') ? 'secret' : 'configmap',
  name: `${key.slice(key.indexOf('/') + 1)}${suffix}`,
  namespace,
});

/** The data is compared by checksum, because the script prints each command with its expanded values. */
const buildChecksumCompareCommand = (canary: Source, key: string): string => {
  const formatChecksumCommand = (suffix: string): string =>
    `"$({ ${kubectl('get', toConfigObjectRef(canary, key, suffix), "-o jsonpath='{.data}'")} || echo unread${suffix}; } | cksum)"`;
  return `test ${formatChecksumCommand('')} = ${formatChecksumCommand('-primary')}`;
};

const buildDeleteCanaryCommands = (canary: Source): readonly string[] => {
  const allFinalizers = itemsOf(at(wholeOf(canary), 'metadata', 'finalizers')).map((finalizer) => textAt(finalizer));
  const finalizers = allFinalizers.filter((finalizer) => finalizer !== FLAGGER_FINALIZER);
  return [
    ...(allFinalizers.includes(FLAGGER_FINALIZER)
      ? [patch(canary, { metadata: { finalizers }, spec: { revertOnDeletion: false } })]
      : []),
    kubectl('delete', canary, '--cascade=orphan'),
  ];
};

/** Points the primary's Services at the target Deployment. The two Deployments' selectors differ in one label. */
const buildServiceSelectorPatches = ({ target, primary, sources }: FlaggerCutoverState): readonly string[] =>
  partsOf(at(specOf(primary), 'selector', 'matchLabels')).flatMap((label) => {
    const selector = { [keyOf(label)]: textAt(specOf(target), 'selector', 'matchLabels', keyOf(label)) };
    return sources
      .filter((source) => isA(source, SERVICE) && textAt(specOf(source), 'selector', keyOf(label)) === textAt(label))
      .map((service) => patch(service, { spec: { selector } }));
  });

/**
 * Flagger sets `trafficPolicy` only on the hosts that the route stops using, so it is copied to a DestinationRule for
 * the apex Service.
 */
const buildCopyTrafficPolicyCommands = ({ canary, sources }: FlaggerCutoverState): readonly string[] => {
  const apex = apexOf(specOf(canary));
  const rule = named(sources, canary, DESTINATION_RULE, `${apex}-primary`);
  const trafficPolicy = rule === null ? undefined : at(specOf(rule), 'trafficPolicy').value;
  const hasApexRule = sources.some(
    (source) =>
      isA(source, DESTINATION_RULE) && [source.name, textAt(specOf(source), 'host').split('.')[0]].includes(apex),
  );
  if (rule === null || trafficPolicy === undefined || hasApexRule) return [];
  const copy = {
    apiVersion: textAt(wholeOf(rule), 'apiVersion'),
    kind: DESTINATION_RULE.kind,
    metadata: { name: apex },
    spec: { host: apex, trafficPolicy },
  };
  return [`${kubectlIn(canary)} create -f - <<'EOF'\n${JSON.stringify(copy)}\nEOF`];
};

/** A copied ConfigMap or Secret is kept if another Canary tracks it, because two primaries may share one copy. */
const listUnsharedPrimaryConfigs = ({ canary, sources }: FlaggerCutoverState): readonly Named[] => {
  const sharedConfigs = sources
    .filter((source) => source !== canary && isA(source, CANARY))
    .flatMap(listTrackedConfigs);
  return listTrackedConfigs(canary)
    .filter((key) => !sharedConfigs.includes(key))
    .map((key) => toConfigObjectRef(canary, key, '-primary'));
};

const buildFlaggerCutoverSteps = (state: FlaggerCutoverState): readonly Move[] => {
  const { canary, target, primary, sources, rerouted, spare } = state;
  const [autoscalers, primaryAutoscalers] = [
    scalersOf(target, sources),
    scalersOf(primary, sources).filter((autoscaler) => isOwnedBy(autoscaler, canary)),
  ];
  const guards = [target, ...written(rerouted).map(({ route }) => route)].map((source) =>
    unchanged(source, 'metadata.generation'),
  );
  return [
    { why: GUARD, commands: [unchanged(canary, 'status.phase'), ...guards] },
    {
      why: "Stop if a ConfigMap or Secret differs from the primary's copy, because that change was never promoted.",
      commands: listTrackedConfigs(canary).map((key) => buildChecksumCompareCommand(canary, key)),
    },
    {
      why: 'Delete the Canary and orphan its objects. The primary keeps serving.',
      commands: buildDeleteCanaryCommands(canary),
    },
    {
      why: "Scale your Deployment to the primary's replica count.",
      commands: [`replicas=${current(primary, 'spec.replicas')}`, ...autoscalers.map(hold), ...started(target)],
    },
    {
      why: 'Point the Services and route at it, and wait for proxies to update.',
      commands: [
        ...buildCopyTrafficPolicyCommands(state),
        ...buildServiceSelectorPatches(state),
        ...rerouteCommands(rerouted),
        DRAIN,
      ],
    },
    {
      why: "Delete Flagger's objects, which no longer get traffic.",
      commands: [...spare, ...primaryAutoscalers, primary, ...listUnsharedPrimaryConfigs(state)].map((source) =>
        kubectl('delete', source),
      ),
    },
    {
      why: "Re-enable your autoscaler with the primary's replica range.",
      commands: autoscalers.flatMap((autoscaler) =>
        free(
          autoscaler,
          primaryAutoscalers.find(({ type }) => type === autoscaler.type),
        ),
      ),
    },
  ];
};

const buildFlaggerCutoverPlan = (
  objects: Pick<FlaggerCutoverState, 'canary' | 'target' | 'primary'>,
  context: World,
  provider: string,
): Leaving => {
  const { canary, target, primary } = objects;
  const [{ sources }, spec] = [context, specOf(canary)];
  const rerouting = {
    from: `${apexOf(spec)}-primary`,
    to: stableServiceOf(spec, provider),
    canary: `${apexOf(spec)}-canary`,
  };
  // For a user's Ingress or ApisixRoute, Flagger creates a second one for the canary.
  const canaryRoutes = routesIn(context).filter(
    (route) => isOwnedBy(route, canary) && /^(?:Ingress|ApisixRoute)\./.test(route.type),
  );
  const rerouted = reroute(
    routesIn(context).filter((route) => !canaryRoutes.includes(route)),
    rerouting,
  );
  // If no route was found, requests may reach the primary by an unknown path, so a cutover is unsafe.
  if (provider !== 'kubernetes' && canaryRoutes.length === 0 && written(rerouted).length === 0)
    return problem(NO_ROUTE_REASON);
  const services = [rerouting.canary, rerouting.from].filter((name) => name !== rerouting.to);
  const unreferencedServices = services.filter((name) => stillNamed(rerouted, name) === null);
  const spare = [
    ...canaryRoutes,
    ...sources.filter((source) => isA(source, SERVICE, DESTINATION_RULE) && unreferencedServices.includes(source.name)),
  ];
  const keptObjects = sources.filter(
    (source) =>
      isOwnedBy(source, canary) &&
      !spare.includes(source) &&
      (isA(source, SERVICE) || routesIn(context).includes(source)),
  );
  return ok({
    before: [
      ...ownerNotes([canary, target]),
      `Find everything other than this namespace's routes that refers to \`${rerouting.from}\` or its label, such as clients, policies, PodDisruptionBudgets and monitors. Make it cover \`${target.name}\` too.`,
    ],
    moves: buildFlaggerCutoverSteps({ canary, target, primary, sources, rerouted, spare }),
    after: [
      ...services.flatMap((name) => stillNamed(rerouted, name) ?? []),
      'Remove the Canary from your manifests. Give the Deployment `replicas` or an autoscaler.',
      ...keptObjects.map(
        (source) => `Add \`${titleOf(source)}\` to your manifests, using the output of \`kubectl get -o yaml\`.`,
      ),
    ],
  });
};

/**
 * Plans the cutover from a Flagger Canary to its target Deployment. `context` must contain only the Canary's namespace.
 */
export const leaveFlagger = (canary: Source, context: World, provider: string): Leaving => {
  const { sources } = context;
  const spec = specOf(canary);
  if (PROVIDERS_WITHOUT_CUTOVER.includes(provider))
    return problem(
      `Cutover is not supported for the provider \`${provider}\`, which does not select pods through Services alone.`,
    );
  const [target = null, primary = null] = ['', '-primary'].map((suffix) =>
    named(sources, canary, DEPLOYMENT, `${textAt(spec, 'targetRef', 'name')}${suffix}`),
  );
  if (target === null || primary === null)
    return problem('The target Deployment or its primary does not exist, so Flagger has not initialised this Canary.');
  const blocker = findFlaggerCutoverBlocker(canary, target, primary);
  return blocker === null ? buildFlaggerCutoverPlan({ canary, target, primary }, context, provider) : problem(blocker);
};
