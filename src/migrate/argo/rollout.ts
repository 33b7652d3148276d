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

type Kinds = Readonly<Record<string, string>>;

/**
 * By router, the fields that name routes, with our word for their kind: argo-rollouts 9f8d111,
 * pkg/apis/rollouts/v1alpha1/types.go. Plugins are called as whoever installs them likes: their fields tell what they are.
 */
const ROUTES: Readonly<Record<string, Kinds>> = {
  istio: { virtualService: 'virtualservice', virtualServices: 'virtualservice' },
  nginx: { stableIngress: 'nginx', stableIngresses: 'nginx' },
  alb: { ingress: 'alb', ingresses: 'alb' },
  traefik: { weightedTraefikServiceName: 'traefikservice' },
  ambassador: { mappings: 'mapping' },
  apisix: { route: 'apisixroute' },
  smi: { trafficSplitName: 'trafficsplit' },
};

const OF_PLUGINS: Kinds = {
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

const FOUND = 'Without `route`, the action discovers the route from the Service. Set `route` if there are several.';
const ELSEWHERE = "The route must be in the Deployment's namespace.";

const OF_ROUTE: Fates = [
  ['routes rules', changed, 'Every rule that points to the Service is split, not only these.'],
  ['tlsRoutes tcpRoutes', lost, 'Only the `http` rules of a VirtualService are split.'],
  ['useHeaderRoutes', carried, 'A preview is created for each route.'],
];

const OF_ROUTER: Fates = [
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
  ['httpRouteSelector grpcRouteSelector tcpRouteSelector tlsRouteSelector', byHand, FOUND],
];

const namespaceRows = (holder: Field): readonly Row[] => {
  const isSame = textAt(holder, 'namespace') === holder.source.namespace;
  return fatesIn(holder, [isSame ? ['namespace', carried, '`namespace`'] : ['namespace', byHand, ELSEWHERE]]);
};

/**
 * `NAME.NAMESPACE`, where the name may have dots: argo-rollouts 9f8d111, utils/istio/istio.go. `NAME.NAMESPACE.svc` is a
 * host, and means the same.
 */
const virtualServiceIn = (text: string): readonly string[] => {
  const parts = text.replace(/\.cluster\.local$/, '').split('.');
  const short = parts.length > 2 && parts.at(-1) === 'svc' ? parts.slice(0, -1) : parts;
  return short.length === 1 ? short : [short.slice(0, -1).join('.'), ...short.slice(-1)];
};

/** A name, or something with one. */
const routeRows = (route: Field, kind: string): readonly Row[] => {
  const field = isGiven(at(route, 'name')) ? at(route, 'name') : route;
  const [name = '', namespace = null] = kind === 'virtualservice' ? virtualServiceIn(textAt(field)) : [textAt(field)];
  if (name === '') return [];
  const config = { route: [`${kind}/${name}`] };
  const isHere = namespace === null || namespace === route.source.namespace;
  return [
    isHere ? becomes(field, config) : byHand(field, ELSEWHERE, config),
    ...fatesIn(route, OF_ROUTE),
    ...namespaceRows(route),
  ];
};

const routerRows = (router: Field, kinds: Kinds): readonly Row[] => {
  const routes = Object.entries(kinds).flatMap(([key, kind]) => {
    const field = at(router, key);
    return (Array.isArray(field.value) ? itemsOf(field) : [field]).flatMap((route) => routeRows(route, kind));
  });
  const others = [...fatesIn(router, OF_ROUTER), ...namespaceRows(router)];
  if (routes.length > 0) return [...routes, ...others];
  if (keyOf(router) === 'smi')
    return [remark(becomes(router, { route: [`trafficsplit/${router.source.name}`] })), ...others];
  return [byHand(router, FOUND)];
};

const routingRows = (routing: Field): readonly Row[] => {
  if (!isGiven(routing)) return [byPodsRow(routing)];
  return [
    ...partsOf(routing).flatMap((router) => {
      const kinds = entryIn(ROUTES, keyOf(router));
      return kinds === undefined ? [] : routerRows(router, kinds);
    }),
    ...partsOf(at(routing, 'plugins')).flatMap((plugin) => routerRows(plugin, OF_PLUGINS)),
    ...fatesIn(routing, [
      ['appMesh', byHand, "Name this VirtualService's VirtualRouter, as `route: virtualrouter/NAME`."],
      ['managedRoutes', carried, 'Preview rules are created and removed automatically.'],
      ['maxTrafficWeight', carried, 'The weights, as percentages.'],
    ]),
  ];
};

/** A weight, and all that holds it until the next one. */
interface Stage extends Held {
  /** null: before the first weight. */
  readonly field: Field | null;
  readonly holds: readonly Field[];
}

const HOLDS = ['pause', 'analysis', 'experiment'];

const isApproval = (hold: Field): boolean => keyOf(hold) === 'pause' && !isGiven(at(hold, 'duration'));

const stagesOf = (parts: readonly Field[], total: number, world: World): readonly Stage[] => {
  const done: Stage[] = [];
  let stage: Stage = { field: null, weight: 0, intervalMs: 0, approval: false, holds: [] };
  for (const part of parts) {
    const set = keyOf(part) === 'setWeight' ? numberAt(part) : null;
    const weight = set === null ? stage.weight : Math.ceil((1000 * set) / total) / 10;
    if (weight !== stage.weight) {
      done.push(stage);
      stage = { field: part, weight, intervalMs: 0, approval: false, holds: [] };
    } else if (HOLDS.includes(keyOf(part)) && isGiven(part)) {
      const length = keyOf(part) === 'analysis' ? lengthOf(part, world) : (durationAt(part, 'duration') ?? 0);
      const approval = stage.approval || isApproval(part);
      stage = { ...stage, intervalMs: stage.intervalMs + length, approval, holds: [...stage.holds, part] };
    }
  }
  return [...done, stage];
};

const pauseRows = (pause: Field, isFirst: boolean, isKept: boolean): readonly Row[] => {
  if (isApproval(pause)) {
    const instead = isFirst ? BEFORE_USERS : `This weight is dropped, so the previous step waits instead. ${APPROVAL}`;
    return [remark(isKept ? changed(pause, APPROVAL) : byHand(pause, instead))];
  }
  const duration = at(pause, 'duration');
  if (durationAt(duration) === null) return [];
  return [
    isKept ? carried(duration, '`interval`') : lost(duration, 'The weight that this pause applied to has no step.'),
  ];
};

const headerRow = (part: Field): Row => {
  const [match, ...more] = itemsOf(at(part, 'match'));
  if (match === undefined) return changed(part, 'A preview lasts until the rollout ends.');
  const preview = more.length > 0 ? null : cohortIn(textAt(match, 'headerName'), at(match, 'headerValue'));
  return preview === null
    ? byHand(part, `Not converted. ${ONE_COHORT}`)
    : changed(part, 'Converted to `preview`, which lasts for the whole rollout. Preview traffic is not analysed.', {
        preview,
      });
};

const otherRows = (part: Field): readonly Row[] => {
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
      return [headerRow(part)];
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

const stepRows = (canary: Field, world: World): readonly Row[] => {
  const parts = itemsOf(at(canary, 'steps')).flatMap(partsOf);
  const rows = parts.flatMap(otherRows);
  const stages = stagesOf(parts, numberAt(canary, 'trafficRouting', 'maxTrafficWeight') || 100, world);
  const isAnyHeld = stages.some(({ field, holds }) => field !== null && holds.length > 0);
  const hasPreview = rows.some(({ config = {} }) => 'preview' in config);
  const steps: Held[] = [];
  for (const stage of stages) {
    const { field, weight, holds } = stage;
    const wrong =
      weight === steps.at(-1)?.weight
        ? 'Not converted. Weights can only increase, and an earlier step already reached this one.'
        : unfit(weight, steps, !isGiven(at(canary, 'trafficRouting')));
    const isPassed = holds.length === 0 && (isAnyHeld || weight >= 100 || field === null);
    const isKept = !isPassed && wrong === null && (weight > 0 || hasPreview);
    // Whoever had to approve still has to.
    const before = isKept || !stage.approval ? undefined : steps.pop();
    steps.push(...(isKept ? [stage] : []), ...(before === undefined ? [] : [{ ...before, approval: true }]));
    if (field !== null && isPassed && weight < 100)
      rows.push(changed(field, 'Not converted, because no pause or analysis holds this weight.'));
    if (field !== null && !isPassed && wrong !== null) rows.push(lost(field, wrong));
    rows.push(
      ...holds
        .filter((hold) => keyOf(hold) === 'pause')
        .flatMap((pause) => pauseRows(pause, steps.length === 0, isKept)),
    );
  }
  const weights = parts.filter((part) => keyOf(part) === 'setWeight' && numberAt(part) !== null);
  return [...rows, ...weights.map((part) => carried(part, 'The weights.')), ...courseRows(at(canary, 'steps'), steps)];
};

const IN_DEPLOYMENT = 'Move this to the Deployment that replaces the Rollout in your manifests.';

// The fields: argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
const OF_SPEC: Fates = [
  ['replicas selector template minReadySeconds revisionHistoryLimit', byHand, IN_DEPLOYMENT],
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

const OF_STRATEGY: Fates = [
  ['maxSurge maxUnavailable', byHand, IN_DEPLOYMENT],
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

const canaryRows = (canary: Field, world: World): readonly Row[] => {
  const [service, dynamic] = [at(canary, 'stableService'), at(canary, 'dynamicStableScale')];
  const inPlace =
    'Converted to `promote-at: last-step`. Stable is not scaled down, but no second full set of pods is needed.';
  return [
    ...routingRows(at(canary, 'trafficRouting')),
    ...(isGiven(service) ? [becomes(service, { service: textAt(service) })] : []),
    ...stepRows(canary, world),
    ...becomesDuration(at(canary, 'scaleDownDelaySeconds'), 'drain'),
    ...(isOn(dynamic)
      ? [changed(dynamic, inPlace, { 'promote-at': 'last-step' })]
      : fatesIn(canary, [['dynamicStableScale', carried, 'Disabled.']])),
  ];
};

const AFTER_SWITCH =
  'Its metrics are now analysed after the switch, when users have the new version. To catch failures before that, add `load` or `checks`.';
const SCALE_DOWN_DELAY_MS = 30_000;

const blueGreenRows = (blueGreen: Field, world: World): readonly Row[] => {
  const [automatic, active] = [at(blueGreen, 'autoPromotionEnabled'), at(blueGreen, 'activeService')];
  const longer = (key: string, usual: number, analysis: string): number =>
    Math.max(1000, durationAt(blueGreen, key) ?? usual, lengthOf(at(blueGreen, analysis), world));
  const before = longer('autoPromotionSeconds', MINUTE, 'prePromotionAnalysis');
  const after = longer('scaleDownDelaySeconds', SCALE_DOWN_DELAY_MS, 'postPromotionAnalysis');
  const isGated = isGiven(automatic) && !isOn(automatic);
  return [
    ...(isGiven(active) ? [becomes(active, { service: textAt(active) })] : []),
    ...switchRows(blueGreen, before, after, isGated),
    ...(isGated
      ? [changed(automatic, APPROVAL)]
      : fatesIn(blueGreen, [['autoPromotionEnabled', carried, 'The steps.']])),
    ...fatesIn(blueGreen, [['autoPromotionSeconds scaleDownDelaySeconds', carried, 'The steps.']]),
    ...[at(blueGreen, 'prePromotionAnalysis')].filter(isGiven).map((one) => remark(byHand(one, AFTER_SWITCH))),
  ];
};

const rollbackRows = (window: Field): readonly Row[] => {
  if (!isGiven(window)) return [];
  if (!numberAt(window, 'revisions')) return [carried(window, 'Disabled.')];
  const text =
    'Converted to a rollback workflow with `skip-analysis: true`, which restores the previous version. A reverted commit goes through all steps.';
  return [{ ...changed(window, text), isFastRollback: true }];
};

export const strategyOf = (spec: Field): Field =>
  at(spec, 'strategy', isGiven(at(spec, 'strategy', 'blueGreen')) ? 'blueGreen' : 'canary');

export const deploymentNameOf = (spec: Field): string => textAt(spec, 'workloadRef', 'name') || spec.source.name;

const namesOf = (strategy: Field, world: World): Names => {
  const { name } = strategy.source;
  const labels = (...keys: readonly string[]): Readonly<Record<string, string>> =>
    Object.assign({}, ...keys.map((key) => texts(at(strategy, key, 'labels').value)));
  const services = ['stableService', 'canaryService', 'activeService', 'previewService'].map((key) =>
    textAt(strategy, key),
  );
  return {
    // Its pods are called after the Rollout, whatever Deployment it refers to.
    deployment: name,
    services: [name, ...services.filter(Boolean)],
    apps: appsOf(strategy.source, deploymentNameOf(specOf(strategy.source)), world),
    canaryService: textAt(strategy, 'canaryService') || textAt(strategy, 'previewService'),
    stableService: textAt(strategy, 'stableService'),
    isShared: true,
    labels: labels('canaryMetadata', 'previewMetadata'),
    byPods: !isGiven(at(strategy, 'trafficRouting')),
    isSwitch: keyOf(strategy) === 'blueGreen',
  };
};

const analysisRows = (strategy: Field, world: World): readonly Row[] => {
  const steps = itemsOf(at(strategy, 'steps'));
  const analyses = [
    ...['analysis', 'prePromotionAnalysis', 'postPromotionAnalysis'].map((key) => at(strategy, key)),
    ...steps.map((step) => at(step, 'analysis')),
  ];
  const experiments = steps.map((step) => at(step, 'experiment', 'analyses'));
  return metricRows(analyses.filter(isGiven), experiments.filter(isGiven), { world, names: namesOf(strategy, world) });
};

const notificationRows = (source: Source): readonly Row[] =>
  partsOf(at(wholeOf(source), 'metadata', 'annotations'))
    .filter((one) => keyOf(one).startsWith('notifications.argoproj.io/subscribe.'))
    .map((one) => alertRow(one, keyOf(one).split('.').at(-1) ?? ''));

const rowsOf = (spec: Field, world: World): readonly Row[] => {
  const { source } = spec;
  const [reference, strategy, deadline] = [
    at(spec, 'workloadRef'),
    strategyOf(spec),
    at(spec, 'progressDeadlineSeconds'),
  ];
  if (!isGiven(reference) && !(isGiven(at(spec, 'template')) && isGiven(at(spec, 'selector'))))
    return [partial(spec, '`template` with a `selector`, and no `workloadRef`')];
  const other = otherWorkload(reference);
  if (other !== null) return [other];
  const name = at(wholeOf(source), 'metadata', 'name');
  return [
    ...(isGiven(reference)
      ? deploymentRows(reference, world)
      : [becomes(name, { deployment: source.name }), imageRow(name, at(spec, 'template'), source.name)]),
    namespaceRow(source),
    ...(isGiven(deadline)
      ? becomesDuration(deadline, 'ready-timeout')
      : [becomes(deadline, { 'ready-timeout': '10m' })]),
    ...fatesIn(spec, OF_SPEC),
    ...fatesIn(strategy, OF_STRATEGY),
    ...(keyOf(strategy) === 'canary' ? canaryRows(strategy, world) : blueGreenRows(strategy, world)),
    ...canaryPodRows(strategy),
    ...rollbackRows(at(spec, 'rollbackWindow')),
    ...analysisRows(strategy, world),
    ...notificationRows(source),
  ];
};

export const fromRollout = (source: Source, world: World): Release => ({
  tool: 'Argo Rollouts',
  field: specOf(source),
  rows: rowsOf(specOf(source), world),
});
