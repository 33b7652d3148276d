import { DEPLOYMENT, SERVICE } from '../../base/kube/objects.ts';
import { toCanonicalJson } from '../../base/util/shape.ts';
import { ok, problem } from '../../base/util/units.ts';
import { getApexServiceName, getServiceNameAfterCutover } from '../flagger/provider.ts';
import { formatSourceName, getRootField, getSpecField, type SourceObject } from '../read/field.ts';
import {
  DESTINATION_RULE,
  FLAGGER_CANARY_KIND,
  findReferencedSource,
  isSourceOfKind,
  isSourceOwnedBy,
} from '../read/sources.ts';
import type { MigrationContext } from '../release.ts';
import {
  buildCutoverRoutePatches,
  buildRoutePatchCommands,
  explainRemainingServiceReference,
  listRouteObjectsToMigrate,
  type RoutePatch,
  selectNonEmptyRoutePatches,
} from './routes.ts';
import {
  buildAssertObjectUnchangedCommand,
  buildPinAutoscalerCommand,
  buildRestoreAutoscalerCommands,
  buildScaleAndWaitCommands,
  buildSuspendSyncNotes,
  type CutoverResult,
  type CutoverStep,
  DRAIN_COMMAND,
  findWorkloadAutoscalers,
  formatKubectlCommand,
  formatKubectlGetSubstitution,
  formatKubectlPatch,
  formatKubectlPrefix,
  GUARD_STEP_DESCRIPTION,
  type SourceObjectRef,
} from './script.ts';

// Plans the switch from a Flagger Canary to a plain Deployment (the cutover). The objects that Flagger creates and owns
// are defined in flagger 1.44.0, pkg/canary/deployment_controller.go and pkg/router/.

interface FlaggerCutoverState {
  readonly canary: SourceObject;
  readonly target: SourceObject;
  readonly primary: SourceObject;
  /** All objects that were read from the Canary's namespace. */
  readonly sources: readonly SourceObject[];
  readonly routePatches: readonly RoutePatch[];
  /** The objects that Flagger created and that are unused after the cutover. */
  readonly unusedObjects: readonly SourceObject[];
}

const FLAGGER_FINALIZER = 'finalizer.flagger.app';
/**
 * For these Flagger providers, `migrate` generates no script to switch away from Flagger. They select the pods of
 * Flagger's primary Deployment through their own resources instead of a Service.
 */
const PROVIDERS_WITHOUT_CUTOVER = ['appmesh', 'gloo', 'kuma', 'knative'];

const NO_ROUTE_REASON =
  'No route managed by Flagger was found. If Flagger runs without a router, set `provider: kubernetes` on the Canary, then rerun `migrate`.';

const serializeNormalizedPodSpec = (deployment: SourceObject): string =>
  toCanonicalJson(getSpecField(deployment).get('template', 'spec').value).replaceAll('-primary"', '"');

const findCutoverBlocker = (canary: SourceObject, target: SourceObject, primary: SourceObject): string | null => {
  const status = getRootField(canary).get('status');
  if (!['Initialized', 'Succeeded', 'Failed'].includes(status.text('phase')) || status.number('canaryWeight'))
    return `A rollout is in progress (\`${status.text('phase')}\`). Rerun \`migrate\` when it has finished.`;
  if (serializeNormalizedPodSpec(target) === serializeNormalizedPodSpec(primary)) return null;
  return `\`${formatSourceName(target)}\` differs from the serving pods, for example after a failed release. A cutover would send it all traffic. Revert it to match \`${primary.name}\`, then rerun \`migrate\`.`;
};

/** Lists the ConfigMaps and Secrets that Flagger copies for the primary, as `configmap/NAME` and `secret/NAME`. */
const listFlaggerTrackedConfigs = (canary: SourceObject): readonly string[] =>
  getRootField(canary)
    .children('status', 'trackedConfigs')
    .map((field) => field.key);

const toConfigMapOrSecretRef = ({ namespace }: SourceObject, key: string, suffix = ''): SourceObjectRef => ({
  groupKind: key.startsWith('secret/') ? 'secret' : 'configmap',
  name: `${key.slice(key.indexOf('/') + 1)}${suffix}`,
  namespace,
});

/**
 * Builds a command that fails if a ConfigMap or Secret differs from Flagger's `-primary` copy of it. It compares
 * checksums, because the script traces its commands and would otherwise print the Secret's data.
 */
const buildChecksumCompareCommand = (canary: SourceObject, key: string): string => {
  const formatChecksumCommand = (suffix: string): string =>
    `"$({ ${formatKubectlCommand('get', toConfigMapOrSecretRef(canary, key, suffix), "-o jsonpath='{.data}'")} || echo unread${suffix}; } | cksum)"`;
  return `test ${formatChecksumCommand('')} = ${formatChecksumCommand('-primary')}`;
};

const buildDeleteCanaryCommands = (canary: SourceObject): readonly string[] => {
  const allFinalizers = getRootField(canary)
    .items('metadata', 'finalizers')
    .map((finalizer) => finalizer.text());
  const commands: string[] = [];
  if (allFinalizers.includes(FLAGGER_FINALIZER)) {
    const finalizers = allFinalizers.filter((finalizer) => finalizer !== FLAGGER_FINALIZER);
    commands.push(formatKubectlPatch(canary, { metadata: { finalizers }, spec: { revertOnDeletion: false } }));
  }
  commands.push(formatKubectlCommand('delete', canary, '--cascade=orphan'));
  return commands;
};

/**
 * Builds the commands that point the Services of Flagger's primary Deployment at the user's Deployment. The two
 * Deployments' selectors differ in one label.
 */
const buildServiceSelectorPatches = ({ target, primary, sources }: FlaggerCutoverState): readonly string[] =>
  getSpecField(primary)
    .children('selector', 'matchLabels')
    .flatMap((label) => {
      const selector = { [label.key]: getSpecField(target).text('selector', 'matchLabels', label.key) };
      return sources
        .filter(
          (source) =>
            isSourceOfKind(source, SERVICE) && getSpecField(source).text('selector', label.key) === label.text(),
        )
        .map((service) => formatKubectlPatch(service, { spec: { selector } }));
    });

/**
 * Builds the commands that copy Istio's `trafficPolicy` to a new DestinationRule for the Service that clients call.
 * Flagger sets the policy only for its `-primary` and `-canary` Services, which get no traffic once Flagger is removed.
 */
const buildCopyTrafficPolicyCommands = ({ canary, sources }: FlaggerCutoverState): readonly string[] => {
  const apex = getApexServiceName(getSpecField(canary));
  const rule = findReferencedSource(sources, canary, DESTINATION_RULE, `${apex}-primary`);
  const trafficPolicy = rule === null ? undefined : getSpecField(rule).get('trafficPolicy').value;
  const hasApexRule = sources.some(
    (source) =>
      isSourceOfKind(source, DESTINATION_RULE) &&
      [source.name, getSpecField(source).text('host').split('.')[0]].includes(apex),
  );
  if (rule === null || trafficPolicy === undefined || hasApexRule) return [];
  const copy = {
    apiVersion: getRootField(rule).text('apiVersion'),
    kind: DESTINATION_RULE.kind,
    metadata: { name: apex },
    spec: { host: apex, trafficPolicy },
  };
  return [`${formatKubectlPrefix(canary)} create -f - <<'EOF'\n${JSON.stringify(copy)}\nEOF`];
};

/**
 * Lists the `-primary` copies of ConfigMaps and Secrets that Flagger made for this Canary only. A copy that another
 * Canary tracks is left out, because both primary Deployments may use it.
 */
const listUnsharedFlaggerConfigCopies = ({ canary, sources }: FlaggerCutoverState): readonly SourceObjectRef[] => {
  const sharedConfigs = sources
    .filter((source) => source !== canary && isSourceOfKind(source, FLAGGER_CANARY_KIND))
    .flatMap(listFlaggerTrackedConfigs);
  return listFlaggerTrackedConfigs(canary)
    .filter((key) => !sharedConfigs.includes(key))
    .map((key) => toConfigMapOrSecretRef(canary, key, '-primary'));
};

const buildFlaggerCutoverSteps = (state: FlaggerCutoverState): readonly CutoverStep[] => {
  const { canary, target, primary, sources, routePatches, unusedObjects } = state;
  const autoscalers = findWorkloadAutoscalers(target, sources);
  const primaryAutoscalers = findWorkloadAutoscalers(primary, sources).filter((autoscaler) =>
    isSourceOwnedBy(autoscaler, canary),
  );
  const guards = [target, ...selectNonEmptyRoutePatches(routePatches).map(({ route }) => route)].map((source) =>
    buildAssertObjectUnchangedCommand(source, 'metadata.generation'),
  );
  return [
    {
      description: GUARD_STEP_DESCRIPTION,
      commands: [buildAssertObjectUnchangedCommand(canary, 'status.phase'), ...guards],
    },
    {
      description:
        "Stop if a ConfigMap or Secret differs from the primary's copy, because that change was never promoted.",
      commands: listFlaggerTrackedConfigs(canary).map((key) => buildChecksumCompareCommand(canary, key)),
    },
    {
      description: 'Delete the Canary and orphan its objects. The primary keeps serving.',
      commands: buildDeleteCanaryCommands(canary),
    },
    {
      description: "Scale your Deployment to the primary's replica count.",
      commands: [
        `replicas=${formatKubectlGetSubstitution(primary, 'spec.replicas')}`,
        ...autoscalers.map(buildPinAutoscalerCommand),
        ...buildScaleAndWaitCommands(target),
      ],
    },
    {
      description: 'Point the Services and route at it, and wait for proxies to update.',
      commands: [
        ...buildCopyTrafficPolicyCommands(state),
        ...buildServiceSelectorPatches(state),
        ...buildRoutePatchCommands(routePatches),
        DRAIN_COMMAND,
      ],
    },
    {
      description: "Delete Flagger's objects, which no longer get traffic.",
      commands: [...unusedObjects, ...primaryAutoscalers, primary, ...listUnsharedFlaggerConfigCopies(state)].map(
        (source) => formatKubectlCommand('delete', source),
      ),
    },
    {
      description: "Re-enable your autoscaler with the primary's replica range.",
      commands: autoscalers.flatMap((autoscaler) =>
        buildRestoreAutoscalerCommands(
          autoscaler,
          primaryAutoscalers.find(({ groupKind }) => groupKind === autoscaler.groupKind),
        ),
      ),
    },
  ];
};

/**
 * Plans the cutover from a Flagger Canary to its target Deployment. `context` must contain only the Canary's namespace.
 */
export const planFlaggerCutover = (
  canary: SourceObject,
  context: MigrationContext,
  provider: string,
): CutoverResult => {
  const { sources } = context;
  const spec = getSpecField(canary);
  if (PROVIDERS_WITHOUT_CUTOVER.includes(provider))
    return problem(
      `Cutover is not supported for the provider \`${provider}\`, which does not select pods through Services alone.`,
    );
  const targetName = spec.text('targetRef', 'name');
  const target = findReferencedSource(sources, canary, DEPLOYMENT, targetName);
  const primary = findReferencedSource(sources, canary, DEPLOYMENT, `${targetName}-primary`);
  if (target === null || primary === null)
    return problem('The target Deployment or its primary does not exist, so Flagger has not initialised this Canary.');
  const blocker = findCutoverBlocker(canary, target, primary);
  if (blocker !== null) return problem(blocker);

  const rerouting = {
    oldService: `${getApexServiceName(spec)}-primary`,
    newService: getServiceNameAfterCutover(spec, provider),
    canaryService: `${getApexServiceName(spec)}-canary`,
  };
  // For a user's Ingress or ApisixRoute, Flagger creates a second one for the canary.
  const canaryRoutes = listRouteObjectsToMigrate(context).filter(
    (route) => isSourceOwnedBy(route, canary) && /^(?:Ingress|ApisixRoute)\./.test(route.groupKind),
  );
  const routePatches = buildCutoverRoutePatches(
    listRouteObjectsToMigrate(context).filter((route) => !canaryRoutes.includes(route)),
    rerouting,
  );
  // If no route was found, requests may reach Flagger's primary Deployment by an unknown path, so replacing it is
  // unsafe.
  if (provider !== 'kubernetes' && canaryRoutes.length === 0 && selectNonEmptyRoutePatches(routePatches).length === 0)
    return problem(NO_ROUTE_REASON);

  const services = [rerouting.canaryService, rerouting.oldService].filter((name) => name !== rerouting.newService);
  const unreferencedServices = services.filter((name) => explainRemainingServiceReference(routePatches, name) === null);
  const unusedObjects = [
    ...canaryRoutes,
    ...sources.filter(
      (source) => isSourceOfKind(source, SERVICE, DESTINATION_RULE) && unreferencedServices.includes(source.name),
    ),
  ];
  const keptObjects = sources.filter(
    (source) =>
      isSourceOwnedBy(source, canary) &&
      !unusedObjects.includes(source) &&
      (isSourceOfKind(source, SERVICE) || listRouteObjectsToMigrate(context).includes(source)),
  );
  return ok({
    manualTasksBefore: [
      ...buildSuspendSyncNotes([canary, target]),
      `Find everything other than this namespace's routes that refers to \`${rerouting.oldService}\` or its label, such as clients, policies, PodDisruptionBudgets and monitors. Make it cover \`${target.name}\` too.`,
    ],
    steps: buildFlaggerCutoverSteps({ canary, target, primary, sources, routePatches, unusedObjects }),
    manualTasksAfter: [
      ...services.flatMap((name) => explainRemainingServiceReference(routePatches, name) ?? []),
      'Remove the Canary from your manifests. Give the Deployment `replicas` or an autoscaler.',
      ...keptObjects.map(
        (source) =>
          `Add \`${formatSourceName(source)}\` to your manifests, using the output of \`kubectl get -o yaml\`.`,
      ),
    ],
  });
};
