// Finds the objects that must change to replace an Argo Rollout with a Deployment (the cutover), and the conditions
// that make this unsafe.
import { DEPLOYMENT, POD, SERVICE } from '../../base/kube/objects.ts';
import { asStringMap, matchesLabelSelector } from '../../base/kube/selecting.ts';
import { getArgoStrategyField, getRolloutDeploymentName } from '../argo/rollout.ts';
import { formatSourceName, getRootField, getSpecField, type SourceField, type SourceObject } from '../read/field.ts';
import {
  DESTINATION_RULE,
  findReferencedSource,
  formatKindWithGroup,
  isSourceOfKind,
  isSourceOwnedBy,
} from '../read/sources.ts';
import type { MigrationContext } from '../release.ts';
import {
  buildCutoverRoutePatches,
  explainRemainingServiceReference,
  listRouteObjectsToMigrate,
  type RoutePatch,
  selectNonEmptyRoutePatches,
} from './routes.ts';
import type { SourceObjectRef } from './script.ts';

// Argo Rollouts manages this label and this annotation. Source: argo-rollouts 9f8d111, service/service.go and
// rollout/trafficrouting/istio/controller.go.
export const ROLLOUTS_HASH_LABEL = 'rollouts-pod-template-hash';
export const MANAGED_BY_ROLLOUTS_ANNOTATION = 'argo-rollouts.argoproj.io/managed-by-rollouts';

type Labels = Readonly<Record<string, string>>;

export interface ArgoCutoverState {
  readonly rollout: SourceObject;
  readonly deployment: SourceObjectRef;
  /** All objects that were read from the Rollout's namespace. */
  readonly sources: readonly SourceObject[];
  /** The Services that select the Rollout's pods. */
  readonly services: readonly SourceObject[];
  /** The Services that select the Rollout's pods and no other pods. */
  readonly exclusiveServices: readonly SourceObject[];
  readonly destinationRule: SourceObject | null;
  readonly routePatches: readonly RoutePatch[];
  /** The Argo Rollout's canary Service, if no route refers to it once the Rollout has been replaced by a Deployment. */
  readonly unusedServices: readonly SourceObject[];
}

export const getRolloutStrategy = (rollout: SourceObject): SourceField => getArgoStrategyField(getSpecField(rollout));
export const hasWorkloadRef = (rollout: SourceObject): boolean => getSpecField(rollout).isSet('workloadRef');
const getDestinationRuleSettings = (rollout: SourceObject): SourceField =>
  getRolloutStrategy(rollout).get('trafficRouting', 'istio', 'destinationRule');
export const withoutRolloutsHashLabel = ({ value }: SourceField): Labels =>
  Object.fromEntries(Object.entries(asStringMap(value)).filter(([key]) => key !== ROLLOUTS_HASH_LABEL));

/** Returns the labels that Argo Rollouts adds to the stable or active pods. A Service may select by them. */
export const getStableMetadataLabels = (rollout: SourceObject): Labels => {
  const strategy = getRolloutStrategy(rollout);
  const key = strategy.key === 'canary' ? 'stableMetadata' : 'activeMetadata';
  return asStringMap(strategy.get(key, 'labels').value);
};

const isPodOfRollout = (pod: SourceObject, rollout: SourceObject): boolean => {
  const metadata = getRootField(pod).get('metadata');
  const owner = metadata.text('ownerReferences', 0, 'name');
  const deploymentReplicaSet = `${getRolloutDeploymentName(getSpecField(rollout))}-${metadata.text('labels', 'pod-template-hash')}`;
  return owner === `${rollout.name}-${metadata.text('labels', ROLLOUTS_HASH_LABEL)}` || owner === deploymentReplicaSet;
};

/**
 * Lists the pods that a Service selects once Argo's hash label is removed from its selector. Terminated pods are
 * excluded.
 */
const listPodsSelectedByService = (
  service: SourceObject,
  sources: readonly SourceObject[],
): readonly SourceObject[] => {
  const selector = getSpecField(service).get('selector');
  const isPodSelected = (pod: SourceObject): boolean =>
    matchesLabelSelector(
      { matchLabels: withoutRolloutsHashLabel(selector), matchExpressions: [] },
      asStringMap(getRootField(pod).get('metadata', 'labels').value),
    );
  const isPodTerminated = (pod: SourceObject): boolean =>
    ['Succeeded', 'Failed'].includes(getRootField(pod).text('status', 'phase'));
  if (selector.children().length === 0) return [];
  return sources.filter((source) => isSourceOfKind(source, POD) && !isPodTerminated(source) && isPodSelected(source));
};

export const hasRolloutsHashSelector = (service: SourceObject): boolean =>
  getSpecField(service).isSet('selector', ROLLOUTS_HASH_LABEL);

export const findArgoCutoverBlocker = ({
  rollout,
  deployment,
  sources,
  services,
  exclusiveServices,
}: ArgoCutoverState): string | null => {
  const status = getRootField(rollout).get('status');
  const strategy = getRolloutStrategy(rollout);
  if (status.text('phase') === '')
    return 'The Rollout has no `status.phase`. Its controller is missing, or too old to report when it has released the Services.';
  if (status.text('phase') !== 'Healthy' || status.text('stableRS') !== status.text('currentPodHash'))
    return `The Rollout is \`${status.text('phase')}\`, so its template may differ from the serving pods. Let the rollout finish, or revert it if it was aborted, then rerun \`migrate\`.`;
  if (getSpecField(rollout).number('replicas') === 0)
    return 'The Rollout has no pods, so you can replace it with a Deployment directly.';
  const plugins = strategy
    .children('trafficRouting', 'plugins')
    .filter((plugin) => !/gatewayapi|contour|openshift/i.test(plugin.key));
  const unsupportedField = [strategy.get('pingPong'), strategy.get('trafficRouting', 'appMesh'), ...plugins].find(
    (field) => field.isSet(),
  );
  if (unsupportedField !== undefined) return `Cutover is not supported for \`${unsupportedField.key}\`.`;
  const deploymentExists = findReferencedSource(sources, rollout, DEPLOYMENT, deployment.name) !== null;
  if (deploymentExists !== hasWorkloadRef(rollout))
    return `The Deployment \`${deployment.name}\` ${deploymentExists ? 'already exists next to the Rollout. Delete it if it is a leftover' : 'does not exist. Apply it'}, then rerun \`migrate\`.`;
  const overbroadService = services.find(
    (service) =>
      hasRolloutsHashSelector(service) &&
      (!exclusiveServices.includes(service) || getSpecField(service).children('selector').length === 1),
  );
  if (overbroadService !== undefined)
    return `Only Argo's hash limits \`${formatSourceName(overbroadService)}\` to these pods. Give it a selector that matches only them, then rerun \`migrate\`.`;
  if (hasWorkloadRef(rollout) && Object.keys(getStableMetadataLabels(rollout)).length > 0)
    return "Argo adds pod labels that the Deployment's pods would lack. Move them from the strategy to the pod template, release that change, then rerun `migrate`.";
  return null;
};

export const collectArgoCutoverState = (rollout: SourceObject, context: MigrationContext): ArgoCutoverState => {
  const { sources } = context;
  const belongsToRollout = (pod: SourceObject): boolean => isPodOfRollout(pod, rollout);
  // A Service that selects a different pod template hash belongs to another Rollout.
  const hashes = ['', getRootField(rollout).text('status', 'stableRS')];
  const services = sources.filter(
    (source) =>
      isSourceOfKind(source, SERVICE) &&
      hashes.includes(getSpecField(source).text('selector', ROLLOUTS_HASH_LABEL)) &&
      listPodsSelectedByService(source, sources).some(belongsToRollout),
  );
  const rule = findReferencedSource(
    sources,
    rollout,
    DESTINATION_RULE,
    getDestinationRuleSettings(rollout).text('name'),
  );
  const stable = rule === null ? '' : (getSpecField(rule).text('host').split('.')[0] ?? '');
  const canaryService = getRolloutStrategy(rollout).text('canaryService');
  // The canary Ingress for ingress-nginx is deleted with the Rollout, so it needs no patch.
  const routes = listRouteObjectsToMigrate(context).filter(
    (route) => !(isSourceOwnedBy(route, rollout) && route.groupKind.startsWith('Ingress.')),
  );
  const routePatches = buildCutoverRoutePatches(routes, {
    oldService: stable,
    newService: stable,
    canaryService,
    canarySubset: getDestinationRuleSettings(rollout).text('canarySubsetName'),
  });
  // The canary Service counts as unused only if its route was found. Otherwise a route that `migrate` did not read, for
  // example in another namespace, may still refer to the Service.
  const isRouteRead =
    selectNonEmptyRoutePatches(routePatches).length > 0 || routes.length < listRouteObjectsToMigrate(context).length;
  const hasRouter = getRolloutStrategy(rollout).isSet('trafficRouting');
  const isUnusedCanaryService = (source: SourceObject): boolean =>
    isSourceOfKind(source, SERVICE) &&
    source.name === canaryService &&
    explainRemainingServiceReference(routePatches, canaryService) === null;
  return {
    rollout,
    deployment: {
      groupKind: formatKindWithGroup(DEPLOYMENT),
      name: getRolloutDeploymentName(getSpecField(rollout)),
      namespace: rollout.namespace,
    },
    sources,
    services,
    exclusiveServices: services.filter((service) =>
      listPodsSelectedByService(service, sources).every(belongsToRollout),
    ),
    destinationRule: rule,
    routePatches,
    unusedServices: isRouteRead || !hasRouter ? sources.filter(isUnusedCanaryService) : [],
  };
};
