import { asStringMap } from '../../workloads/deployment/read/shape.ts';
import { convertAlertProvider } from '../alerts.ts';
import type { CanaryIdentifiers } from '../metrics/version-selectors.ts';
import {
  getFieldKey,
  getOwnProperty,
  getRootField,
  getSpecField,
  getSubfield,
  isFieldSet,
  isFieldTrue,
  listChildFields,
  listFieldItems,
  readFieldDuration,
  readFieldNumber,
  readFieldText,
  type SourceField,
  type SourceObject,
} from '../read/field.ts';
import {
  buildImageInputRow,
  buildIncompleteObjectRow,
  checkWorkloadKindSupported,
  convertDeploymentReference,
  convertProgressDeadline,
  convertSourceNamespace,
  listSelectorLabelValues,
  type MigrationContext,
  type SourceRelease,
} from '../release.ts';
import {
  applyFieldMappings,
  buildChangedRow,
  buildConvertedRow,
  buildManualStepRow,
  buildUnsupportedRow,
  type ConversionRow,
  type FieldMappings,
  mapDurationToConfig,
  mapFieldToConfig,
  markRowAsRemark,
} from '../row.ts';
import {
  APPROVAL_BEFORE_JOB_NOTE,
  APPROVAL_STEP_NOTE,
  buildReplicaSplitRow,
  buildSelectorSwitchRows,
  type ConvertedStep,
  convertHeaderMatchToCohort,
  convertStepsToConfigRows,
  findStepWeightProblem,
  ONE_MINUTE_MS,
  SINGLE_COHORT_NOTE,
} from '../steps.ts';
import { convertArgoCanaryPodSettings } from './canary-pods.ts';
import { computeAnalysisDuration, convertArgoAnalyses } from './metrics.ts';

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

const ROUTE_FIELD_MAPPINGS: FieldMappings = [
  ['routes rules', buildChangedRow, 'Every rule that points to the Service is split, not only these.'],
  ['tlsRoutes tcpRoutes', buildUnsupportedRow, 'Only the `http` rules of a VirtualService are split.'],
  ['useHeaderRoutes', buildConvertedRow, 'A preview is created for each route.'],
];

const ROUTER_FIELD_MAPPINGS: FieldMappings = [
  [
    'destinationRule',
    buildChangedRow,
    'The canary subset is not needed. The canary gets its own Service and a copy of the DestinationRule.',
  ],
  ['servicePort rootService', buildConvertedRow, 'Read from the route.'],
  ['annotationPrefix', buildUnsupportedRow, 'The annotation prefix is not configurable.'],
  ['stickinessConfig', buildUnsupportedRow, '`sticky` does not support ALB. Each request is routed independently.'],
  [
    'additionalIngressAnnotations canaryIngressAnnotations',
    buildManualStepRow,
    'Custom annotations on the canary Ingress are not supported. Use `preview` to route testers by header or cookie.',
  ],
  ['httpRouteSelector grpcRouteSelector tcpRouteSelector tlsRouteSelector', buildManualStepRow, ROUTE_DISCOVERY_NOTE],
];

const convertRouteNamespace = (holder: SourceField): readonly ConversionRow[] => {
  const namespace = getSubfield(holder, 'namespace');
  if (!isFieldSet(namespace)) return [];
  if (readFieldText(namespace) === holder.source.namespace) return [buildConvertedRow(namespace, '`namespace`')];
  return [buildManualStepRow(namespace, OTHER_NAMESPACE_NOTE)];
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
const convertRouteReference = (route: SourceField, kind: string): readonly ConversionRow[] => {
  const field = isFieldSet(getSubfield(route, 'name')) ? getSubfield(route, 'name') : route;
  const [name = '', namespace = null] =
    kind === 'virtualservice' ? parseVirtualServiceReference(readFieldText(field)) : [readFieldText(field)];
  if (name === '') return [];
  const config = { route: [`${kind}/${name}`] };
  const isSameNamespace = namespace === null || namespace === route.source.namespace;
  return [
    isSameNamespace ? mapFieldToConfig(field, config) : buildManualStepRow(field, OTHER_NAMESPACE_NOTE, config),
    ...applyFieldMappings(route, ROUTE_FIELD_MAPPINGS),
    ...convertRouteNamespace(route),
  ];
};

const convertRouterSettings = (router: SourceField, kinds: RouteKindsByField): readonly ConversionRow[] => {
  const routeRows: ConversionRow[] = [];
  for (const [key, kind] of Object.entries(kinds)) {
    const field = getSubfield(router, key);
    const references = Array.isArray(field.value) ? listFieldItems(field) : [field];
    for (const reference of references) routeRows.push(...convertRouteReference(reference, kind));
  }
  const settingRows = [...applyFieldMappings(router, ROUTER_FIELD_MAPPINGS), ...convertRouteNamespace(router)];
  if (routeRows.length > 0) return [...routeRows, ...settingRows];
  if (getFieldKey(router) === 'smi')
    return [
      markRowAsRemark(mapFieldToConfig(router, { route: [`trafficsplit/${router.source.name}`] })),
      ...settingRows,
    ];
  return [buildManualStepRow(router, ROUTE_DISCOVERY_NOTE)];
};

const convertArgoTrafficRouting = (routing: SourceField): readonly ConversionRow[] => {
  if (!isFieldSet(routing)) return [buildReplicaSplitRow(routing)];
  const rows: ConversionRow[] = [];
  for (const router of listChildFields(routing)) {
    const kinds = getOwnProperty(ROUTE_KINDS_BY_ROUTER, getFieldKey(router));
    if (kinds !== undefined) rows.push(...convertRouterSettings(router, kinds));
  }
  for (const plugin of listChildFields(getSubfield(routing, 'plugins'))) {
    rows.push(...convertRouterSettings(plugin, PLUGIN_ROUTE_KINDS));
  }
  rows.push(
    ...applyFieldMappings(routing, [
      ['appMesh', buildManualStepRow, "Name this VirtualService's VirtualRouter, as `route: virtualrouter/NAME`."],
      ['managedRoutes', buildConvertedRow, 'Preview rules are created and removed automatically.'],
      ['maxTrafficWeight', buildConvertedRow, 'The weights, as percentages.'],
    ]),
  );
  return rows;
};

/** One traffic weight, with the pauses, analyses and experiments that run before the next weight. */
interface WeightStage extends ConvertedStep {
  /** The `setWeight` step that starts this stage. Null for the stage before the first weight. */
  readonly field: SourceField | null;
  readonly holds: readonly SourceField[];
}

const HOLDING_STEP_TYPES = ['pause', 'analysis', 'experiment'];

const isIndefinitePause = (hold: SourceField): boolean =>
  getFieldKey(hold) === 'pause' && !isFieldSet(getSubfield(hold, 'duration'));

const groupStepsByWeight = (
  parts: readonly SourceField[],
  maxTrafficWeight: number,
  context: MigrationContext,
): readonly WeightStage[] => {
  const stages: WeightStage[] = [];
  let stage: WeightStage = { field: null, weight: 0, intervalMs: 0, approval: false, holds: [] };
  for (const part of parts) {
    const setWeight = getFieldKey(part) === 'setWeight' ? readFieldNumber(part) : null;
    const weight = setWeight === null ? stage.weight : Math.ceil((1000 * setWeight) / maxTrafficWeight) / 10;
    if (weight !== stage.weight) {
      stages.push(stage);
      stage = { field: part, weight, intervalMs: 0, approval: false, holds: [] };
    } else if (HOLDING_STEP_TYPES.includes(getFieldKey(part)) && isFieldSet(part)) {
      const durationMs =
        getFieldKey(part) === 'analysis'
          ? computeAnalysisDuration(part, context)
          : (readFieldDuration(part, 'duration') ?? 0);
      const approval = stage.approval || isIndefinitePause(part);
      stage = { ...stage, intervalMs: stage.intervalMs + durationMs, approval, holds: [...stage.holds, part] };
    }
  }
  return [...stages, stage];
};

const convertPauseStep = (pause: SourceField, isFirst: boolean, isKept: boolean): readonly ConversionRow[] => {
  if (isIndefinitePause(pause)) {
    if (isKept) return [markRowAsRemark(buildChangedRow(pause, APPROVAL_STEP_NOTE))];
    const advice = isFirst
      ? APPROVAL_BEFORE_JOB_NOTE
      : `This weight is dropped, so the previous step waits instead. ${APPROVAL_STEP_NOTE}`;
    return [markRowAsRemark(buildManualStepRow(pause, advice))];
  }
  const duration = getSubfield(pause, 'duration');
  if (readFieldDuration(duration) === null) return [];
  if (isKept) return [buildConvertedRow(duration, '`interval`')];
  return [buildUnsupportedRow(duration, 'The weight that this pause applied to has no step.')];
};

const convertHeaderRouteStep = (part: SourceField): ConversionRow => {
  const [match, ...otherMatches] = listFieldItems(getSubfield(part, 'match'));
  if (match === undefined) return buildChangedRow(part, 'A preview lasts until the rollout ends.');
  const preview =
    otherMatches.length > 0
      ? null
      : convertHeaderMatchToCohort(readFieldText(match, 'headerName'), getSubfield(match, 'headerValue'));
  if (preview === null) return buildManualStepRow(part, `Not converted. ${SINGLE_COHORT_NOTE}`);
  const text = 'Converted to `preview`, which lasts for the whole rollout. Preview traffic is not analysed.';
  return buildChangedRow(part, text, { preview });
};

const convertAuxiliaryStep = (part: SourceField): readonly ConversionRow[] => {
  if (!isFieldSet(part))
    return [
      buildManualStepRow(
        part,
        'This step is empty and had no effect. If the following lines belong to it, indent them further.',
      ),
    ];
  switch (getFieldKey(part)) {
    case 'analysis':
      return [markRowAsRemark(buildChangedRow(part, 'Its metrics are analysed in every step, not only this one.'))];
    case 'experiment':
      return [
        buildUnsupportedRow(
          part,
          'Experiments and their analyses are not converted. Every step compares the canary with stable instead.',
        ),
      ];
    case 'setHeaderRoute':
      return [convertHeaderRouteStep(part)];
    case 'setMirrorRoute':
      return [
        buildManualStepRow(
          part,
          'Not converted. `mirror` copies requests of every method and path. Add it only if they are all safe to repeat.',
        ),
      ];
    case 'plugin':
      return [
        buildManualStepRow(
          part,
          'Step plugins are not supported. Move the logic to a workflow, and add that to `checks`.',
        ),
      ];
    default:
      return [];
  }
};

const convertArgoCanarySteps = (canary: SourceField, context: MigrationContext): readonly ConversionRow[] => {
  const parts = listFieldItems(getSubfield(canary, 'steps')).flatMap(listChildFields);
  const rows = parts.flatMap(convertAuxiliaryStep);
  const stages = groupStepsByWeight(
    parts,
    readFieldNumber(canary, 'trafficRouting', 'maxTrafficWeight') || 100,
    context,
  );
  const isAnyHeld = stages.some(({ field, holds }) => field !== null && holds.length > 0);
  const hasPreview = rows.some(({ config = {} }) => 'preview' in config);
  const splitsByReplicas = !isFieldSet(getSubfield(canary, 'trafficRouting'));
  const steps: ConvertedStep[] = [];
  for (const stage of stages) {
    const { field, weight, holds } = stage;
    const weightProblem =
      weight === steps.at(-1)?.weight
        ? 'Not converted. Weights can only increase, and an earlier step already reached this one.'
        : findStepWeightProblem(weight, steps, splitsByReplicas);
    const isSkipped = holds.length === 0 && (isAnyHeld || weight >= 100 || field === null);
    const isKept = !isSkipped && weightProblem === null && (weight > 0 || hasPreview);
    if (isKept) {
      steps.push(stage);
    } else if (stage.approval) {
      // If a dropped weight required approval, the previous step requires it instead.
      const previousStep = steps.pop();
      if (previousStep !== undefined) steps.push({ ...previousStep, approval: true });
    }
    if (field !== null && isSkipped && weight < 100)
      rows.push(buildChangedRow(field, 'Not converted, because no pause or analysis holds this weight.'));
    if (field !== null && !isSkipped && weightProblem !== null) rows.push(buildUnsupportedRow(field, weightProblem));
    rows.push(
      ...holds
        .filter((hold) => getFieldKey(hold) === 'pause')
        .flatMap((pause) => convertPauseStep(pause, steps.length === 0, isKept)),
    );
  }
  const weights = parts.filter((part) => getFieldKey(part) === 'setWeight' && readFieldNumber(part) !== null);
  return [
    ...rows,
    ...weights.map((part) => buildConvertedRow(part, 'The weights.')),
    ...convertStepsToConfigRows(getSubfield(canary, 'steps'), steps),
  ];
};

const MOVE_TO_DEPLOYMENT_NOTE = 'Move this to the Deployment that replaces the Rollout in your manifests.';

// The Rollout's fields are defined in argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
const SPEC_FIELD_MAPPINGS: FieldMappings = [
  ['replicas selector template minReadySeconds revisionHistoryLimit', buildManualStepRow, MOVE_TO_DEPLOYMENT_NOTE],
  ['workloadRef.scaleDown', buildConvertedRow, 'Not needed, because the Deployment runs the pods.'],
  ['progressDeadlineAbort', buildChangedRow, 'Pods that are not ready in time always trigger a rollback.'],
  ['paused', buildChangedRow, 'Use `command: pause` to pause a running rollout.'],
  ['restartAt', buildUnsupportedRow, 'Use `kubectl rollout restart`.'],
  ['analysis', buildUnsupportedRow, 'There is no AnalysisRun. Measurements appear in the report.'],
  [
    'strategy.type strategy.rollingUpdate',
    buildManualStepRow,
    'This is a Deployment strategy, which Argo Rollouts ignores. Move it to the Deployment.',
  ],
];

const STRATEGY_FIELD_MAPPINGS: FieldMappings = [
  ['maxSurge maxUnavailable', buildManualStepRow, MOVE_TO_DEPLOYMENT_NOTE],
  ['antiAffinity', buildUnsupportedRow, 'No anti-affinity is added between canary and stable.'],
  [
    'canaryMetadata stableMetadata previewMetadata activeMetadata',
    buildUnsupportedRow,
    'Role-specific pod labels and annotations are not supported. Select by `{{pods}}` in queries.',
  ],
  ['scaleDownDelayRevisionLimit', buildConvertedRow, 'Not needed, because older versions keep no pods.'],
  ['replicaProgressThreshold', buildUnsupportedRow, 'The ready threshold is not configurable.'],
  ['pingPong', buildManualStepRow, 'Stable has a single Service. Point the route at it, and set `service`.'],
  [
    'canaryService',
    buildManualStepRow,
    'Remove this Service and its route backend from your manifests. The action creates a canary Service for each rollout.',
  ],
  [
    'previewService',
    buildManualStepRow,
    'This Service is no longer switched. Send testers to `SERVICE-canary`, which exists during a rollout.',
  ],
];

const convertCanaryStrategy = (canary: SourceField, context: MigrationContext): readonly ConversionRow[] => {
  const rows = [...convertArgoTrafficRouting(getSubfield(canary, 'trafficRouting'))];
  const service = getSubfield(canary, 'stableService');
  if (isFieldSet(service)) rows.push(mapFieldToConfig(service, { service: readFieldText(service) }));
  rows.push(
    ...convertArgoCanarySteps(canary, context),
    ...mapDurationToConfig(getSubfield(canary, 'scaleDownDelaySeconds'), 'drain'),
  );
  const dynamicStableScale = getSubfield(canary, 'dynamicStableScale');
  if (isFieldTrue(dynamicStableScale)) {
    const text =
      'Converted to `promote-at: last-step`. Stable is not scaled down, but no second full set of pods is needed.';
    rows.push(buildChangedRow(dynamicStableScale, text, { 'promote-at': 'last-step' }));
  } else if (isFieldSet(dynamicStableScale)) {
    rows.push(buildConvertedRow(dynamicStableScale, 'Disabled.'));
  }
  return rows;
};

const ANALYSED_AFTER_SWITCH_NOTE =
  'Its metrics are now analysed after the switch, when users have the new version. To catch failures before that, add `load` or `checks`.';
const DEFAULT_SCALE_DOWN_DELAY_MS = 30_000;

const convertBlueGreenStrategy = (blueGreen: SourceField, context: MigrationContext): readonly ConversionRow[] => {
  const autoPromotion = getSubfield(blueGreen, 'autoPromotionEnabled');
  const activeService = getSubfield(blueGreen, 'activeService');
  const computePhaseDuration = (key: string, defaultMs: number, analysis: string): number =>
    Math.max(
      1000,
      readFieldDuration(blueGreen, key) ?? defaultMs,
      computeAnalysisDuration(getSubfield(blueGreen, analysis), context),
    );
  const beforeSwitchMs = computePhaseDuration('autoPromotionSeconds', ONE_MINUTE_MS, 'prePromotionAnalysis');
  const afterSwitchMs = computePhaseDuration(
    'scaleDownDelaySeconds',
    DEFAULT_SCALE_DOWN_DELAY_MS,
    'postPromotionAnalysis',
  );
  const isGated = isFieldSet(autoPromotion) && !isFieldTrue(autoPromotion);

  const rows: ConversionRow[] = [];
  if (isFieldSet(activeService)) rows.push(mapFieldToConfig(activeService, { service: readFieldText(activeService) }));
  rows.push(...buildSelectorSwitchRows(blueGreen, beforeSwitchMs, afterSwitchMs, isGated));
  if (isGated) rows.push(buildChangedRow(autoPromotion, APPROVAL_STEP_NOTE));
  else if (isFieldSet(autoPromotion)) rows.push(buildConvertedRow(autoPromotion, 'The steps.'));
  rows.push(
    ...applyFieldMappings(blueGreen, [['autoPromotionSeconds scaleDownDelaySeconds', buildConvertedRow, 'The steps.']]),
  );
  const prePromotionAnalysis = getSubfield(blueGreen, 'prePromotionAnalysis');
  if (isFieldSet(prePromotionAnalysis)) {
    rows.push(markRowAsRemark(buildManualStepRow(prePromotionAnalysis, ANALYSED_AFTER_SWITCH_NOTE)));
  }
  return rows;
};

const convertRollbackWindow = (window: SourceField): readonly ConversionRow[] => {
  if (!isFieldSet(window)) return [];
  if (!readFieldNumber(window, 'revisions')) return [buildConvertedRow(window, 'Disabled.')];
  const text =
    'Converted to a rollback workflow with `skip-analysis: true`, which restores the previous version. A reverted commit goes through all steps.';
  return [{ ...buildChangedRow(window, text), isFastRollback: true }];
};

export const getArgoStrategyField = (spec: SourceField): SourceField =>
  getSubfield(spec, 'strategy', isFieldSet(getSubfield(spec, 'strategy', 'blueGreen')) ? 'blueGreen' : 'canary');

export const getRolloutDeploymentName = (spec: SourceField): string =>
  readFieldText(spec, 'workloadRef', 'name') || spec.source.name;

const collectCanaryIdentifiers = (strategy: SourceField, context: MigrationContext): CanaryIdentifiers => {
  const { name } = strategy.source;
  const readLabels = (...keys: readonly string[]): Readonly<Record<string, string>> =>
    Object.assign({}, ...keys.map((key) => asStringMap(getSubfield(strategy, key, 'labels').value)));
  const services = ['stableService', 'canaryService', 'activeService', 'previewService'].map((key) =>
    readFieldText(strategy, key),
  );
  return {
    // The pods are named after the Rollout, even if its `workloadRef` refers to a Deployment with another name.
    deployment: name,
    services: [name, ...services.filter(Boolean)],
    apps: listSelectorLabelValues(strategy.source, getRolloutDeploymentName(getSpecField(strategy.source)), context),
    canaryService: readFieldText(strategy, 'canaryService') || readFieldText(strategy, 'previewService'),
    stableService: readFieldText(strategy, 'stableService'),
    isShared: true,
    labels: readLabels('canaryMetadata', 'previewMetadata'),
    byPods: !isFieldSet(getSubfield(strategy, 'trafficRouting')),
    isSwitch: getFieldKey(strategy) === 'blueGreen',
  };
};

const convertStrategyAnalyses = (strategy: SourceField, context: MigrationContext): readonly ConversionRow[] => {
  const steps = listFieldItems(getSubfield(strategy, 'steps'));
  const analyses = [
    ...['analysis', 'prePromotionAnalysis', 'postPromotionAnalysis'].map((key) => getSubfield(strategy, key)),
    ...steps.map((step) => getSubfield(step, 'analysis')),
  ];
  const experiments = steps.map((step) => getSubfield(step, 'experiment', 'analyses'));
  return convertArgoAnalyses(analyses.filter(isFieldSet), experiments.filter(isFieldSet), {
    world: context,
    names: collectCanaryIdentifiers(strategy, context),
  });
};

const convertNotificationAnnotations = (source: SourceObject): readonly ConversionRow[] =>
  listChildFields(getSubfield(getRootField(source), 'metadata', 'annotations'))
    .filter((annotation) => getFieldKey(annotation).startsWith('notifications.argoproj.io/subscribe.'))
    .map((annotation) => convertAlertProvider(annotation, getFieldKey(annotation).split('.').at(-1) ?? ''));

const convertRolloutSpec = (spec: SourceField, context: MigrationContext): readonly ConversionRow[] => {
  const { source } = spec;
  const reference = getSubfield(spec, 'workloadRef');
  const hasOwnPods = isFieldSet(getSubfield(spec, 'template')) && isFieldSet(getSubfield(spec, 'selector'));
  if (!isFieldSet(reference) && !hasOwnPods)
    return [buildIncompleteObjectRow(spec, '`template` with a `selector`, and no `workloadRef`')];
  const unsupportedRow = checkWorkloadKindSupported(reference);
  if (unsupportedRow !== null) return [unsupportedRow];

  const rows: ConversionRow[] = [];
  if (isFieldSet(reference)) {
    rows.push(...convertDeploymentReference(reference, context));
  } else {
    const name = getSubfield(getRootField(source), 'metadata', 'name');
    rows.push(
      mapFieldToConfig(name, { deployment: source.name }),
      buildImageInputRow(name, getSubfield(spec, 'template'), source.name),
    );
  }
  const strategy = getArgoStrategyField(spec);
  rows.push(
    convertSourceNamespace(source),
    ...convertProgressDeadline(spec),
    ...applyFieldMappings(spec, SPEC_FIELD_MAPPINGS),
    ...applyFieldMappings(strategy, STRATEGY_FIELD_MAPPINGS),
  );
  if (getFieldKey(strategy) === 'canary') rows.push(...convertCanaryStrategy(strategy, context));
  else rows.push(...convertBlueGreenStrategy(strategy, context));
  rows.push(
    ...convertArgoCanaryPodSettings(strategy),
    ...convertRollbackWindow(getSubfield(spec, 'rollbackWindow')),
    ...convertStrategyAnalyses(strategy, context),
    ...convertNotificationAnnotations(source),
  );
  return rows;
};

export const convertArgoRollout = (source: SourceObject, context: MigrationContext): SourceRelease => ({
  tool: 'Argo Rollouts',
  field: getSpecField(source),
  rows: convertRolloutSpec(getSpecField(source), context),
});
