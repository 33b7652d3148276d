import { texts } from '../../workloads/deployment/read/shape.ts';
import { alertRow } from '../alerts.ts';
import {
  APPROVAL,
  BEFORE_USERS,
  byPodsRow,
  cohortIn,
  courseRows,
  type Held,
  MINUTE,
  ONE_COHORT,
  switchRows,
  unfit,
} from '../course.ts';
import type { Names } from '../metrics/arms.ts';
import {
  at,
  durationAt,
  entryIn,
  type Field,
  isGiven,
  isOn,
  itemsOf,
  keyOf,
  numberAt,
  partsOf,
  type Source,
  specOf,
  textAt,
  wholeOf,
} from '../read/field.ts';
import {
  appsOf,
  deploymentRows,
  imageRow,
  namespaceRow,
  otherWorkload,
  partial,
  type Release,
  type World,
} from '../release.ts';
import {
  becomes,
  becomesDuration,
  byHand,
  carried,
  changed,
  type Fates,
  fatesIn,
  lost,
  type Row,
  remark,
} from '../row.ts';
import { canaryPodRows } from './canary-pods.ts';
import { lengthOf, metricRows } from './metrics.ts';

type RouteKindsByField = Readonly<Record<string, string>>;

/**
 * For each Argo Rollouts router, maps the fields that name routes to this action's route kinds. Plugin names are chosen
 * at installation, so plugins are recognised by their fields. Source: argo-rollouts 9f8d111,
 * pkg/apis/rollouts/v1alpha1/types.go.
 */
const ROUTE_KINDS_BY_ROUTER: Readonly<Record<string, RouteKindsByField>> = {
  istio: { virtualService: 'virtualservice', virtualServices: 'virtualservice' },
  nginx: { stableIngress: 'nginx', stableIngresses: 'nginx' },
  alb: { ingress: 'alb', ingresses: 'alb' },
  traefik: { weightedTraefikServiceName: 'traefikservice' },
  ambassador: { mappings: 'mapping' },
  apisix: { route: 'apisixroute' },
  smi: { trafficSplitName: 'trafficsplit' },
};

const PLUGIN_ROUTE_KINDS: RouteKindsByField = {
  httpRoute: 'httproute',
  httpRoutes: 'httproute',
  grpcRoute: 'grpcroute',
  grpcRoutes: 'grpcroute',
  tcpRoute: 'tcproute',
  tcpRoutes: 'tcproute',
  tlsRoute: 'tlsroute',
  tlsRoutes: 'tlsroute',
  httpProxies: 'httpproxy',
  routes: 'openshiftroute',
  routeTable: 'routetable',
  virtualService: 'gloovirtualservice',
};

const ROUTE_DISCOVERY_NOTE =
  'Without `route`, the action discovers the route from the Service. Set `route` if there are several.';
const OTHER_NAMESPACE_NOTE = "The route must be in the Deployment's namespace.";

const ROUTE_FIELD_MAPPINGS: Fates = [
  ['routes rules', changed, 'Every rule that points to the Service is split, not only these.'],
  ['tlsRoutes tcpRoutes', lost, 'Only the `http` rules of a VirtualService are split.'],
  ['useHeaderRoutes', carried, 'A preview is created for each route.'],
];

const ROUTER_FIELD_MAPPINGS: Fates = [
  [
    'destinationRule',
    changed,
    'The canary subset is not needed. The canary gets its own Service and a copy of the DestinationRule.',
  ],
  ['servicePort rootService', carried, 'Read from the route.'],
  ['annotationPrefix', lost, 'The annotation prefix is not configurable.'],
  ['stickinessConfig', lost, '`sticky` does not support ALB. Each request is routed independently.'],
  [
    'additionalIngressAnnotations canaryIngressAnnotations',
    byHand,
    'Custom annotations on the canary Ingress are not supported. Use `preview` to route testers by header or cookie.',
  ],
  ['httpRouteSelector grpcRouteSelector tcpRouteSelector tlsRouteSelector', byHand, ROUTE_DISCOVERY_NOTE],
];

const convertRouteNamespace = (holder: Field): readonly Row[] => {
  const isSameNamespace = textAt(holder, 'namespace') === holder.source.namespace;
  return fatesIn(holder, [
    isSameNamespace ? ['namespace', carried, '`namespace`'] : ['namespace', byHand, OTHER_NAMESPACE_NOTE],
  ]);
};

/**
 * Splits a VirtualService reference of the form `NAME.NAMESPACE`, in which the name may contain dots. The host form
 * `NAME.NAMESPACE.svc` means the same. Source: argo-rollouts 9f8d111, utils/istio/istio.go.
 */
const parseVirtualServiceReference = (text: string): readonly string[] => {
  const parts = text.replace(/\.cluster\.local$/, '').split('.');
  const nameParts = parts.length > 2 && parts.at(-1) === 'svc' ? parts.slice(0, -1) : parts;
  return nameParts.length === 1 ? nameParts : [nameParts.slice(0, -1).join('.'), ...nameParts.slice(-1)];
};

/** A route reference is either a plain name or an object with a `name` field. */
const convertRouteReference = (route: Field, kind: string): readonly Row[] => {
  const field = isGiven(at(route, 'name')) ? at(route, 'name') : route;
  const [name = '', namespace = null] =
    kind === 'virtualservice' ? parseVirtualServiceReference(textAt(field)) : [textAt(field)];
  if (name === '') return [];
  const config = { route: [`${kind}/${name}`] };
  const isSameNamespace = namespace === null || namespace === route.source.namespace;
  return [
    isSameNamespace ? becomes(field, config) : byHand(field, OTHER_NAMESPACE_NOTE, config),
    ...fatesIn(route, ROUTE_FIELD_MAPPINGS),
    ...convertRouteNamespace(route),
  ];
};

const convertRouterSettings = (router: Field, kinds: RouteKindsByField): readonly Row[] => {
  const routes = Object.entries(kinds).flatMap(([key, kind]) => {
    const field = at(router, key);
    return (Array.isArray(field.value) ? itemsOf(field) : [field]).flatMap((route) =>
      convertRouteReference(route, kind),
    );
  });
  const settingRows = [...fatesIn(router, ROUTER_FIELD_MAPPINGS), ...convertRouteNamespace(router)];
  if (routes.length > 0) return [...routes, ...settingRows];
  if (keyOf(router) === 'smi')
    return [remark(becomes(router, { route: [`trafficsplit/${router.source.name}`] })), ...settingRows];
  return [byHand(router, ROUTE_DISCOVERY_NOTE)];
};

const convertArgoTrafficRouting = (routing: Field): readonly Row[] => {
  if (!isGiven(routing)) return [byPodsRow(routing)];
  return [
    ...partsOf(routing).flatMap((router) => {
      const kinds = entryIn(ROUTE_KINDS_BY_ROUTER, keyOf(router));
      return kinds === undefined ? [] : convertRouterSettings(router, kinds);
    }),
    ...partsOf(at(routing, 'plugins')).flatMap((plugin) => convertRouterSettings(plugin, PLUGIN_ROUTE_KINDS)),
    ...fatesIn(routing, [
      ['appMesh', byHand, "Name this VirtualService's VirtualRouter, as `route: virtualrouter/NAME`."],
      ['managedRoutes', carried, 'Preview rules are created and removed automatically.'],
      ['maxTrafficWeight', carried, 'The weights, as percentages.'],
    ]),
  ];
};

/** One traffic weight, with the pauses, analyses and experiments that run before the next weight. */
interface WeightStage extends Held {
  /** The `setWeight` step that starts this stage. Null for the stage before the first weight. */
  readonly field: Field | null;
  readonly holds: readonly Field[];
}

const HOLDING_STEP_TYPES = ['pause', 'analysis', 'experiment'];

const isIndefinitePause = (hold: Field): boolean => keyOf(hold) === 'pause' && !isGiven(at(hold, 'duration'));

const groupStepsByWeight = (
  parts: readonly Field[],
  maxTrafficWeight: number,
  context: World,
): readonly WeightStage[] => {
  const stages: WeightStage[] = [];
  let stage: WeightStage = { field: null, weight: 0, intervalMs: 0, approval: false, holds: [] };
  for (const part of parts) {
    const setWeight = keyOf(part) === 'setWeight' ? numberAt(part) : null;
    const weight = setWeight === null ? stage.weight : Math.ceil((1000 * setWeight) / maxTrafficWeight) / 10;
    if (weight !== stage.weight) {
      stages.push(stage);
      stage = { field: part, weight, intervalMs: 0, approval: false, holds: [] };
    } else if (HOLDING_STEP_TYPES.includes(keyOf(part)) && isGiven(part)) {
      const durationMs = keyOf(part) === 'analysis' ? lengthOf(part, context) : (durationAt(part, 'duration') ?? 0);
      const approval = stage.approval || isIndefinitePause(part);
      stage = { ...stage, intervalMs: stage.intervalMs + durationMs, approval, holds: [...stage.holds, part] };
    }
  }
  return [...stages, stage];
};

const convertPauseStep = (pause: Field, isFirst: boolean, isKept: boolean): readonly Row[] => {
  if (isIndefinitePause(pause)) {
    const advice = isFirst ? BEFORE_USERS : `This weight is dropped, so the previous step waits instead. ${APPROVAL}`;
    return [remark(isKept ? changed(pause, APPROVAL) : byHand(pause, advice))];
  }
  const duration = at(pause, 'duration');
  if (durationAt(duration) === null) return [];
  return [
    isKept ? carried(duration, '`interval`') : lost(duration, 'The weight that this pause applied to has no step.'),
  ];
};

const convertHeaderRouteStep = (part: Field): Row => {
  const [match, ...otherMatches] = itemsOf(at(part, 'match'));
  if (match === undefined) return changed(part, 'A preview lasts until the rollout ends.');
  const preview = otherMatches.length > 0 ? null : cohortIn(textAt(match, 'headerName'), at(match, 'headerValue'));
  return preview === null
    ? byHand(part, `Not converted. ${ONE_COHORT}`)
    : changed(part, 'Converted to `preview`, which lasts for the whole rollout. Preview traffic is not analysed.', {
        preview,
      });
};

const convertAuxiliaryStep = (part: Field): readonly Row[] => {
  if (!isGiven(part))
    return [
      byHand(part, 'This step is empty and had no effect. If the following lines belong to it, indent them further.'),
    ];
  switch (keyOf(part)) {
    case 'analysis':
      return [remark(changed(part, 'Its metrics are analysed in every step, not only this one.'))];
    case 'experiment':
      return [
        lost(
          part,
          'Experiments and their analyses are not converted. Every step compares the canary with stable instead.',
        ),
      ];
    case 'setHeaderRoute':
      return [convertHeaderRouteStep(part)];
    case 'setMirrorRoute':
      return [
        byHand(
          part,
          'Not converted. `mirror` copies requests of every method and path. Add it only if they are all safe to repeat.',
        ),
      ];
    case 'plugin':
      return [byHand(part, 'Step plugins are not supported. Move the logic to a workflow, and add that to `checks`.')];
    default:
      return [];
  }
};

const convertArgoCanarySteps = (canary: Field, context: World): readonly Row[] => {
  const parts = itemsOf(at(canary, 'steps')).flatMap(partsOf);
  const rows = parts.flatMap(convertAuxiliaryStep);
  const stages = groupStepsByWeight(parts, numberAt(canary, 'trafficRouting', 'maxTrafficWeight') || 100, context);
  const isAnyHeld = stages.some(({ field, holds }) => field !== null && holds.length > 0);
  const hasPreview = rows.some(({ config = {} }) => 'preview' in config);
  const steps: Held[] = [];
  for (const stage of stages) {
    const { field, weight, holds } = stage;
    const weightProblem =
      weight === steps.at(-1)?.weight
        ? 'Not converted. Weights can only increase, and an earlier step already reached this one.'
        : unfit(weight, steps, !isGiven(at(canary, 'trafficRouting')));
    const isSkipped = holds.length === 0 && (isAnyHeld || weight >= 100 || field === null);
    const isKept = !isSkipped && weightProblem === null && (weight > 0 || hasPreview);
    // If a dropped weight required approval, the previous step requires it instead.
    const previousStep = isKept || !stage.approval ? undefined : steps.pop();
    steps.push(
      ...(isKept ? [stage] : []),
      ...(previousStep === undefined ? [] : [{ ...previousStep, approval: true }]),
    );
    if (field !== null && isSkipped && weight < 100)
      rows.push(changed(field, 'Not converted, because no pause or analysis holds this weight.'));
    if (field !== null && !isSkipped && weightProblem !== null) rows.push(lost(field, weightProblem));
    rows.push(
      ...holds
        .filter((hold) => keyOf(hold) === 'pause')
        .flatMap((pause) => convertPauseStep(pause, steps.length === 0, isKept)),
    );
  }
  const weights = parts.filter((part) => keyOf(part) === 'setWeight' && numberAt(part) !== null);
  return [...rows, ...weights.map((part) => carried(part, 'The weights.')), ...courseRows(at(canary, 'steps'), steps)];
};

const MOVE_TO_DEPLOYMENT_NOTE = 'Move this to the Deployment that replaces the Rollout in your manifests.';

// The Rollout's fields are defined in argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
const SPEC_FIELD_MAPPINGS: Fates = [
  ['replicas selector template minReadySeconds revisionHistoryLimit', byHand, MOVE_TO_DEPLOYMENT_NOTE],
  ['workloadRef.scaleDown', carried, 'Not needed, because the Deployment runs the pods.'],
  ['progressDeadlineAbort', changed, 'Pods that are not ready in time always trigger a rollback.'],
  ['paused', changed, 'Use `command: pause` to pause a running rollout.'],
  ['restartAt', lost, 'Use `kubectl rollout restart`.'],
  ['analysis', lost, 'There is no AnalysisRun. Measurements appear in the report.'],
  [
    'strategy.type strategy.rollingUpdate',
    byHand,
    'This is a Deployment strategy, which Argo Rollouts ignores. Move it to the Deployment.',
  ],
];

const STRATEGY_FIELD_MAPPINGS: Fates = [
  ['maxSurge maxUnavailable', byHand, MOVE_TO_DEPLOYMENT_NOTE],
  ['antiAffinity', lost, 'No anti-affinity is added between canary and stable.'],
  [
    'canaryMetadata stableMetadata previewMetadata activeMetadata',
    lost,
    'Role-specific pod labels and annotations are not supported. Select by `{{pods}}` in queries.',
  ],
  ['scaleDownDelayRevisionLimit', carried, 'Not needed, because older versions keep no pods.'],
  ['replicaProgressThreshold', lost, 'The ready threshold is not configurable.'],
  ['pingPong', byHand, 'Stable has a single Service. Point the route at it, and set `service`.'],
  [
    'canaryService',
    byHand,
    'Remove this Service and its route backend from your manifests. The action creates a canary Service for each rollout.',
  ],
  [
    'previewService',
    byHand,
    'This Service is no longer switched. Send testers to `SERVICE-canary`, which exists during a rollout.',
  ],
];

const convertCanaryStrategy = (canary: Field, context: World): readonly Row[] => {
  const [service, dynamicStableScale] = [at(canary, 'stableService'), at(canary, 'dynamicStableScale')];
  const inPlaceNote =
    'Converted to `promote-at: last-step`. Stable is not scaled down, but no second full set of pods is needed.';
  return [
    ...convertArgoTrafficRouting(at(canary, 'trafficRouting')),
    ...(isGiven(service) ? [becomes(service, { service: textAt(service) })] : []),
    ...convertArgoCanarySteps(canary, context),
    ...becomesDuration(at(canary, 'scaleDownDelaySeconds'), 'drain'),
    ...(isOn(dynamicStableScale)
      ? [changed(dynamicStableScale, inPlaceNote, { 'promote-at': 'last-step' })]
      : fatesIn(canary, [['dynamicStableScale', carried, 'Disabled.']])),
  ];
};

const ANALYSED_AFTER_SWITCH_NOTE =
  'Its metrics are now analysed after the switch, when users have the new version. To catch failures before that, add `load` or `checks`.';
const DEFAULT_SCALE_DOWN_DELAY_MS = 30_000;

const convertBlueGreenStrategy = (blueGreen: Field, context: World): readonly Row[] => {
  const [autoPromotion, activeService] = [at(blueGreen, 'autoPromotionEnabled'), at(blueGreen, 'activeService')];
  const computePhaseDuration = (key: string, defaultMs: number, analysis: string): number =>
    Math.max(1000, durationAt(blueGreen, key) ?? defaultMs, lengthOf(at(blueGreen, analysis), context));
  const beforeSwitchMs = computePhaseDuration('autoPromotionSeconds', MINUTE, 'prePromotionAnalysis');
  const afterSwitchMs = computePhaseDuration(
    'scaleDownDelaySeconds',
    DEFAULT_SCALE_DOWN_DELAY_MS,
    'postPromotionAnalysis',
  );
  const isGated = isGiven(autoPromotion) && !isOn(autoPromotion);
  return [
    ...(isGiven(activeService) ? [becomes(activeService, { service: textAt(activeService) })] : []),
    ...switchRows(blueGreen, beforeSwitchMs, afterSwitchMs, isGated),
    ...(isGated
      ? [changed(autoPromotion, APPROVAL)]
      : fatesIn(blueGreen, [['autoPromotionEnabled', carried, 'The steps.']])),
    ...fatesIn(blueGreen, [['autoPromotionSeconds scaleDownDelaySeconds', carried, 'The steps.']]),
    ...[at(blueGreen, 'prePromotionAnalysis')]
      .filter(isGiven)
      .map((analysis) => remark(byHand(analysis, ANALYSED_AFTER_SWITCH_NOTE))),
  ];
};

const convertRollbackWindow = (window: Field): readonly Row[] => {
  if (!isGiven(window)) return [];
  if (!numberAt(window, 'revisions')) return [carried(window, 'Disabled.')];
  const text =
    'Converted to a rollback workflow with `skip-analysis: true`, which restores the previous version. A reverted commit goes through all steps.';
  return [{ ...changed(window, text), isFastRollback: true }];
};

export const strategyOf = (spec: Field): Field =>
  at(spec, 'strategy', isGiven(at(spec, 'strategy', 'blueGreen')) ? 'blueGreen' : 'canary');

export const deploymentNameOf = (spec: Field): string => textAt(spec, 'workloadRef', 'name') || spec.source.name;

const collectCanaryIdentifiers = (strategy: Field, context: World): Names => {
  const { name } = strategy.source;
  const readLabels = (...keys: readonly string[]): Readonly<Record<string, string>> =>
    Object.assign({}, ...keys.map((key) => texts(at(strategy, key, 'labels').value)));
  const services = ['stableService', 'canaryService', 'activeService', 'previewService'].map((key) =>
    textAt(strategy, key),
  );
  return {
    // The pods are named after the Rollout, even if its `workloadRef` refers to a Deployment with another name.
    deployment: name,
    services: [name, ...services.filter(Boolean)],
    apps: appsOf(strategy.source, deploymentNameOf(specOf(strategy.source)), context),
    canaryService: textAt(strategy, 'canaryService') || textAt(strategy, 'previewService'),
    stableService: textAt(strategy, 'stableService'),
    isShared: true,
    labels: readLabels('canaryMetadata', 'previewMetadata'),
    byPods: !isGiven(at(strategy, 'trafficRouting')),
    isSwitch: keyOf(strategy) === 'blueGreen',
  };
};

const convertStrategyAnalyses = (strategy: Field, context: World): readonly Row[] => {
  const steps = itemsOf(at(strategy, 'steps'));
  const analyses = [
    ...['analysis', 'prePromotionAnalysis', 'postPromotionAnalysis'].map((key) => at(strategy, key)),
    ...steps.map((step) => at(step, 'analysis')),
  ];
  const experiments = steps.map((step) => at(step, 'experiment', 'analyses'));
  return metricRows(analyses.filter(isGiven), experiments.filter(isGiven), {
    world: context,
    names: collectCanaryIdentifiers(strategy, context),
  });
};

const convertNotificationAnnotations = (source: Source): readonly Row[] =>
  partsOf(at(wholeOf(source), 'metadata', 'annotations'))
    .filter((annotation) => keyOf(annotation).startsWith('notifications.argoproj.io/subscribe.'))
    .map((annotation) => alertRow(annotation, keyOf(annotation).split('.').at(-1) ?? ''));

const convertRolloutSpec = (spec: Field, context: World): readonly Row[] => {
  const { source } = spec;
  const [reference, strategy, deadline] = [
    at(spec, 'workloadRef'),
    strategyOf(spec),
    at(spec, 'progressDeadlineSeconds'),
  ];
  if (!isGiven(reference) && !(isGiven(at(spec, 'template')) && isGiven(at(spec, 'selector'))))
    return [partial(spec, '`template` with a `selector`, and no `workloadRef`')];
  const unsupportedRow = otherWorkload(reference);
  if (unsupportedRow !== null) return [unsupportedRow];
  const name = at(wholeOf(source), 'metadata', 'name');
  return [
    ...(isGiven(reference)
      ? deploymentRows(reference, context)
      : [becomes(name, { deployment: source.name }), imageRow(name, at(spec, 'template'), source.name)]),
    namespaceRow(source),
    ...(isGiven(deadline)
      ? becomesDuration(deadline, 'ready-timeout')
      : [becomes(deadline, { 'ready-timeout': '10m' })]),
    ...fatesIn(spec, SPEC_FIELD_MAPPINGS),
    ...fatesIn(strategy, STRATEGY_FIELD_MAPPINGS),
    ...(keyOf(strategy) === 'canary'
      ? convertCanaryStrategy(strategy, context)
      : convertBlueGreenStrategy(strategy, context)),
    ...canaryPodRows(strategy),
    ...convertRollbackWindow(at(spec, 'rollbackWindow')),
    ...convertStrategyAnalyses(strategy, context),
    ...convertNotificationAnnotations(source),
  ];
};

export const fromRollout = (source: Source, context: World): Release => ({
  tool: 'Argo Rollouts',
  field: specOf(source),
  rows: convertRolloutSpec(specOf(source), context),
});
