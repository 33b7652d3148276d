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

// What Flagger makes and owns: flagger 1.44.0, pkg/canary/deployment_controller.go and pkg/router/.

interface Scene {
  readonly canary: Source;
  readonly target: Source;
  readonly primary: Source;
  /** Of its namespace. */
  readonly sources: readonly Source[];
  readonly rerouted: readonly Rerouted[];
  /** What Flagger made, and nothing needs afterwards. */
  readonly spare: readonly Source[];
}

const FINALIZER = 'finalizer.flagger.app';
/** They find the primary's pods by objects of their own, not by a Service. */
const WITHOUT_ORDER = ['appmesh', 'gloo', 'kuma', 'knative'];

const NO_ROUTE =
  'No route managed by Flagger was found. If Flagger runs without a router, set `provider: kubernetes` on the Canary, then rerun `migrate`.';

const podsOf = (deployment: Source): string =>
  canonical(at(specOf(deployment), 'template', 'spec').value).replaceAll('-primary"', '"');

const obstacle = (canary: Source, target: Source, primary: Source): string | null => {
  const status = at(wholeOf(canary), 'status');
  if (!['Initialized', 'Succeeded', 'Failed'].includes(textAt(status, 'phase')) || numberAt(status, 'canaryWeight'))
    return `A rollout is in progress (\`${textAt(status, 'phase')}\`). Rerun \`migrate\` when it has finished.`;
  return podsOf(target) === podsOf(primary)
    ? null
    : `\`${titleOf(target)}\` differs from the serving pods, for example after a failed release. A cutover would send it all traffic. Revert it to match \`${primary.name}\`, then rerun \`migrate\`.`;
};

/** `configmap/NAME` and `secret/NAME`, of which the primary has copies. */
const trackedBy = (canary: Source): readonly string[] =>
  partsOf(at(wholeOf(canary), 'status', 'trackedConfigs')).map(keyOf);

const configOf = ({ namespace }: Source, key: string, suffix = ''): Named => ({
  type: key.startsWith('secret/') ? 'secret' : 'configmap',
  name: `${key.slice(key.indexOf('/') + 1)}${suffix}`,
  namespace,
});

/** By checksum: the script shows each command that it runs, with its values. */
const sameData = (canary: Source, key: string): string => {
  const sumOf = (suffix: string): string =>
    `"$({ ${kubectl('get', configOf(canary, key, suffix), "-o jsonpath='{.data}'")} || echo unread${suffix}; } | cksum)"`;
  return `test ${sumOf('')} = ${sumOf('-primary')}`;
};

const letGo = (canary: Source): readonly string[] => {
  const all = itemsOf(at(wholeOf(canary), 'metadata', 'finalizers')).map((one) => textAt(one));
  const finalizers = all.filter((one) => one !== FINALIZER);
  return [
    ...(all.includes(FINALIZER)
      ? [patch(canary, { metadata: { finalizers }, spec: { revertOnDeletion: false } })]
      : []),
    kubectl('delete', canary, '--cascade=orphan'),
  ];
};

/** The primary differs from the target by one label. */
const repointed = ({ target, primary, sources }: Scene): readonly string[] =>
  partsOf(at(specOf(primary), 'selector', 'matchLabels')).flatMap((label) => {
    const selector = { [keyOf(label)]: textAt(specOf(target), 'selector', 'matchLabels', keyOf(label)) };
    return sources
      .filter((one) => isA(one, SERVICE) && textAt(specOf(one), 'selector', keyOf(label)) === textAt(label))
      .map((service) => patch(service, { spec: { selector } }));
  });

/** Flagger has `trafficPolicy` only on the hosts that the route is about to leave. */
const policyCopy = ({ canary, sources }: Scene): readonly string[] => {
  const apex = apexOf(specOf(canary));
  const rule = named(sources, canary, DESTINATION_RULE, `${apex}-primary`);
  const trafficPolicy = rule === null ? undefined : at(specOf(rule), 'trafficPolicy').value;
  const hasOwn = sources.some(
    (one) => isA(one, DESTINATION_RULE) && [one.name, textAt(specOf(one), 'host').split('.')[0]].includes(apex),
  );
  if (rule === null || trafficPolicy === undefined || hasOwn) return [];
  const copy = {
    apiVersion: textAt(wholeOf(rule), 'apiVersion'),
    kind: DESTINATION_RULE.kind,
    metadata: { name: apex },
    spec: { host: apex, trafficPolicy },
  };
  return [`${kubectlIn(canary)} create -f - <<'EOF'\n${JSON.stringify(copy)}\nEOF`];
};

/** Two primaries may share one copy. */
const spareConfigs = ({ canary, sources }: Scene): readonly Named[] => {
  const shared = sources.filter((one) => one !== canary && isA(one, CANARY)).flatMap(trackedBy);
  return trackedBy(canary)
    .filter((key) => !shared.includes(key))
    .map((key) => configOf(canary, key, '-primary'));
};

const movesOf = (scene: Scene): readonly Move[] => {
  const { canary, target, primary, sources, rerouted, spare } = scene;
  const [scalers, copies] = [
    scalersOf(target, sources),
    scalersOf(primary, sources).filter((one) => isOwnedBy(one, canary)),
  ];
  const same = [target, ...written(rerouted).map(({ route }) => route)].map((one) =>
    unchanged(one, 'metadata.generation'),
  );
  return [
    { why: GUARD, commands: [unchanged(canary, 'status.phase'), ...same] },
    {
      why: "Stop if a ConfigMap or Secret differs from the primary's copy, because that change was never promoted.",
      commands: trackedBy(canary).map((key) => sameData(canary, key)),
    },
    { why: 'Delete the Canary and orphan its objects. The primary keeps serving.', commands: letGo(canary) },
    {
      why: "Scale your Deployment to the primary's replica count.",
      commands: [`replicas=${current(primary, 'spec.replicas')}`, ...scalers.map(hold), ...started(target)],
    },
    {
      why: 'Point the Services and route at it, and wait for proxies to update.',
      commands: [...policyCopy(scene), ...repointed(scene), ...rerouteCommands(rerouted), DRAIN],
    },
    {
      why: "Delete Flagger's objects, which no longer get traffic.",
      commands: [...spare, ...copies, primary, ...spareConfigs(scene)].map((one) => kubectl('delete', one)),
    },
    {
      why: "Re-enable your autoscaler with the primary's replica range.",
      commands: scalers.flatMap((one) =>
        free(
          one,
          copies.find(({ type }) => type === one.type),
        ),
      ),
    },
  ];
};

const orderOf = (three: Pick<Scene, 'canary' | 'target' | 'primary'>, world: World, provider: string): Leaving => {
  const { canary, target, primary } = three;
  const [{ sources }, spec] = [world, specOf(canary)];
  const rerouting = {
    from: `${apexOf(spec)}-primary`,
    to: stableServiceOf(spec, provider),
    canary: `${apexOf(spec)}-canary`,
  };
  // For an Ingress or ApisixRoute of the user's, Flagger makes a second one.
  const second = routesIn(world).filter((one) => isOwnedBy(one, canary) && /^(?:Ingress|ApisixRoute)\./.test(one.type));
  const rerouted = reroute(
    routesIn(world).filter((one) => !second.includes(one)),
    rerouting,
  );
  // Requests may reach the primary by a way that was not seen.
  if (provider !== 'kubernetes' && second.length === 0 && written(rerouted).length === 0) return problem(NO_ROUTE);
  const services = [rerouting.canary, rerouting.from].filter((name) => name !== rerouting.to);
  const gone = services.filter((name) => stillNamed(rerouted, name) === null);
  const spare = [...second, ...sources.filter((one) => isA(one, SERVICE, DESTINATION_RULE) && gone.includes(one.name))];
  const kept = sources.filter(
    (one) => isOwnedBy(one, canary) && !spare.includes(one) && (isA(one, SERVICE) || routesIn(world).includes(one)),
  );
  return ok({
    before: [
      ...ownerNotes([canary, target]),
      `Find everything other than this namespace's routes that refers to \`${rerouting.from}\` or its label, such as clients, policies, PodDisruptionBudgets and monitors. Make it cover \`${target.name}\` too.`,
    ],
    moves: movesOf({ canary, target, primary, sources, rerouted, spare }),
    after: [
      ...services.flatMap((name) => stillNamed(rerouted, name) ?? []),
      'Remove the Canary from your manifests. Give the Deployment `replicas` or an autoscaler.',
      ...kept.map((one) => `Add \`${titleOf(one)}\` to your manifests, using the output of \`kubectl get -o yaml\`.`),
    ],
  });
};

/** `world`: of the Canary's namespace. */
export const leaveFlagger = (canary: Source, world: World, provider: string): Leaving => {
  const { sources } = world;
  const spec = specOf(canary);
  if (WITHOUT_ORDER.includes(provider))
    return problem(
      `Cutover is not supported for the provider \`${provider}\`, which does not select pods through Services alone.`,
    );
  const [target = null, primary = null] = ['', '-primary'].map((suffix) =>
    named(sources, canary, DEPLOYMENT, `${textAt(spec, 'targetRef', 'name')}${suffix}`),
  );
  if (target === null || primary === null)
    return problem('The target Deployment or its primary does not exist, so Flagger has not initialised this Canary.');
  const why = obstacle(canary, target, primary);
  return why === null ? orderOf({ canary, target, primary }, world, provider) : problem(why);
};
