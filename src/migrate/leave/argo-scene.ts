import { DEPLOYMENT, POD, SERVICE } from '../../kube/objects/objects.ts';
import { matches } from '../../workloads/deployment/read/selectors.ts';
import { texts } from '../../workloads/deployment/read/shape.ts';
import { deploymentNameOf, strategyOf } from '../argo/rollout.ts';
import {
  at,
  type Field,
  isGiven,
  keyOf,
  numberAt,
  partsOf,
  type Source,
  specOf,
  textAt,
  titleOf,
  wholeOf,
} from '../read/field.ts';
import { DESTINATION_RULE, typeOf } from '../read/kinds.ts';
import { isA, isOwnedBy, named } from '../read/sources.ts';
import type { World } from '../release.ts';
import type { Named } from './order.ts';
import { type Rerouted, reroute, routesIn, stillNamed, written } from './routes.ts';

// What the controller writes and takes back: argo-rollouts 9f8d111, service/service.go and rollout/trafficrouting/istio/controller.go.
export const HASH = 'rollouts-pod-template-hash';
export const MANAGED = 'argo-rollouts.argoproj.io/managed-by-rollouts';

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

export const strategyIn = (rollout: Source): Field => strategyOf(specOf(rollout));
export const refers = (rollout: Source): boolean => isGiven(at(specOf(rollout), 'workloadRef'));
const subsetsOf = (rollout: Source): Field => at(strategyIn(rollout), 'trafficRouting', 'istio', 'destinationRule');
export const withoutHash = ({ value }: Field): Labels =>
  Object.fromEntries(Object.entries(texts(value)).filter(([key]) => key !== HASH));

/** Labels that the controller puts on the pods that serve; a Service may select by them. */
export const roleOf = (rollout: Source): Labels =>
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

export const isPinned = (service: Source): boolean => isGiven(at(specOf(service), 'selector', HASH));

export const obstacle = ({ rollout, deployment, sources, services, own }: Scene): string | null => {
  const [status, strategy] = [at(wholeOf(rollout), 'status'), strategyIn(rollout)];
  if (textAt(status, 'phase') === '')
    return 'Its status has no `phase`: no controller has it, or one that is too old to tell when it has let go.';
  if (textAt(status, 'phase') !== 'Healthy' || textAt(status, 'stableRS') !== textAt(status, 'currentPodHash'))
    return `It is \`${textAt(status, 'phase')}\`, so its template may not be what serves. Let the release end, or set an aborted one back, and ask again.`;
  if (numberAt(specOf(rollout), 'replicas') === 0)
    return 'It has no pods, so no order is needed: put a Deployment in its place.';
  const plugins = partsOf(at(strategy, 'trafficRouting', 'plugins')).filter(
    (one) => !/gatewayapi|contour|openshift/i.test(keyOf(one)),
  );
  const unknown = [at(strategy, 'pingPong'), at(strategy, 'trafficRouting', 'appMesh'), ...plugins].find(isGiven);
  if (unknown !== undefined) return `No order is known for \`${keyOf(unknown)}\`.`;
  const exists = named(sources, rollout, DEPLOYMENT, deployment.name) !== null;
  if (exists !== refers(rollout))
    return `The Deployment \`${deployment.name}\` ${exists ? 'exists already, beside the Rollout. Remove it if it is left over' : 'does not exist. Apply it'}, and ask again.`;
  const loose = services.find(
    (one) => isPinned(one) && (!own.includes(one) || partsOf(at(specOf(one), 'selector')).length === 1),
  );
  if (loose !== undefined)
    return `Only Argo's hash keeps \`${titleOf(loose)}\` to these pods. Give it a selector for them alone, and ask again.`;
  return refers(rollout) && Object.keys(roleOf(rollout)).length > 0
    ? "Argo gives the pods labels that the Deployment's would lack. Move them from the strategy into its template, and ask again when that is released."
    : null;
};

export const sceneOf = (rollout: Source, world: World): Scene => {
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
  const isSeen = written(rerouted).length > 0 || routes.length < routesIn(world).length;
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
    spare: isSeen || !isGiven(at(strategyIn(rollout), 'trafficRouting')) ? sources.filter(isSpare) : [],
  };
};
