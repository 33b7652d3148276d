import { formatDuration } from '../../config/text/durations.ts';
import { texts } from '../../workloads/deployment/read/shape.ts';
import { alertRow } from '../alerts.ts';
import { APPROVAL, courseRows, MINUTE, timeoutRows } from '../course.ts';
import type { Names } from '../metrics/arms.ts';
import {
  at,
  durationAt,
  type Field,
  isGiven,
  isOn,
  itemsOf,
  keyOf,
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
import { metricRows } from './metrics.ts';
import { routingRows } from './routing.ts';
import { stepRows } from './steps.ts';
import { lengthOf } from './templates.ts';

const IN_DEPLOYMENT = 'It belongs into a Deployment, which takes the place of the Rollout in your manifests.';

// The fields: argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
const OF_SPEC: Fates = [
  ['replicas selector template minReadySeconds revisionHistoryLimit', byHand, IN_DEPLOYMENT],
  ['workloadRef.scaleDown', carried, 'not needed: the Deployment runs the pods'],
  ['progressDeadlineAbort', changed, 'Pods that are not ready in time always roll the release back.'],
  ['rollbackWindow', changed, '`command: rollback` brings the version before back, step by step.'],
  ['paused', changed, '`command: pause` stops a release that is under way.'],
  ['restartAt', lost, 'Use `kubectl rollout restart`.'],
  ['analysis', lost, 'There is no AnalysisRun: measurements stand in the report.'],
  [
    'strategy.type strategy.rollingUpdate',
    byHand,
    "This is a Deployment's strategy, which Argo Rollouts does not read. Put it into the Deployment.",
  ],
];

const OF_STRATEGY: Fates = [
  ['maxSurge maxUnavailable', byHand, IN_DEPLOYMENT],
  ['antiAffinity', lost, 'Nothing keeps the two versions on different nodes.'],
  [
    'canaryMetadata stableMetadata previewMetadata activeMetadata',
    lost,
    'Pods get no labels or annotations for their role. Queries tell them by `{{pods}}`.',
  ],
  [
    'abortScaleDownDelaySeconds',
    changed,
    'After a rollback the canary goes when it gets no more requests, at the latest after `drain`.',
  ],
  ['scaleDownDelayRevisionLimit', carried, 'not needed: no older version keeps pods'],
  [
    'minPodsPerReplicaSet replicaProgressThreshold previewReplicaCount',
    lost,
    'The canary has the pods that its weight needs.',
  ],
  ['pingPong', byHand, 'Stable has one Service. Let the route lead to it, and name it in `service`.'],
  [
    'canaryService',
    byHand,
    "Take this Service, and the route's entry for it, out of your manifests: a release makes its own.",
  ],
  [
    'previewService',
    byHand,
    'It no longer leads to the new version. Testers reach that by `preview`, with a header or cookie.',
  ],
];

const canaryRows = (canary: Field, world: World): readonly Row[] => {
  const [service, dynamic] = [at(canary, 'stableService'), at(canary, 'dynamicStableScale')];
  const inPlace = '`promote-at: last-step`: stable is not scaled down, but no second full set of pods runs.';
  return [
    ...routingRows(at(canary, 'trafficRouting')),
    ...(isGiven(service) ? [becomes(service, { service: textAt(service) })] : []),
    ...stepRows(canary, world),
    ...becomesDuration(at(canary, 'scaleDownDelaySeconds'), 'drain'),
    ...(isOn(dynamic)
      ? [changed(dynamic, inPlace, { 'promote-at': 'last-step' })]
      : fatesIn(canary, [['dynamicStableScale', carried, 'off']])),
  ];
};

const NEEDS_ROUTE =
  'Its selector is not switched: a route that can split requests has to lead to it, and is looked for.';
const FIRST_SHARE = 5;
const SCALE_DOWN_DELAY_MS = 30_000;

const blueGreenRows = (blueGreen: Field, world: World): readonly Row[] => {
  const [automatic, active] = [at(blueGreen, 'autoPromotionEnabled'), at(blueGreen, 'activeService')];
  const longer = (key: string, usual: number, analysis: string): number =>
    Math.max(1000, durationAt(blueGreen, key) ?? usual, lengthOf(at(blueGreen, analysis), world));
  const before = longer('autoPromotionSeconds', MINUTE, 'prePromotionAnalysis');
  const after = longer('scaleDownDelaySeconds', SCALE_DOWN_DELAY_MS, 'postPromotionAnalysis');
  const common = [
    byHand(active, NEEDS_ROUTE, { service: textAt(active) }),
    remark(
      changed(
        blueGreen,
        `${FIRST_SHARE} % of the users have the new version before the switch, to compare it with the old one.`,
      ),
    ),
    ...fatesIn(blueGreen, [['autoPromotionSeconds scaleDownDelaySeconds autoPromotionEnabled', carried, 'the steps']]),
  ];
  if (!isGiven(automatic) || isOn(automatic))
    return [
      ...common,
      remark(
        becomes(blueGreen, {
          strategy: 'blue-green',
          interval: formatDuration(before),
          'keep-stable': formatDuration(after),
        }),
      ),
      ...timeoutRows(blueGreen, before + after),
    ];
  return [
    ...common,
    changed(automatic, `At first only who sends the header of \`preview\` has the new version. Then ${APPROVAL}`, {
      preview: 'header x-canary=always',
    }),
    ...courseRows(blueGreen, [
      { weight: 0, intervalMs: MINUTE, approval: true },
      { weight: FIRST_SHARE, intervalMs: before, approval: false },
      { weight: 100, intervalMs: after, approval: false },
    ]),
  ];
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
    isShared: true,
    labels: labels('canaryMetadata', 'previewMetadata'),
    byPods: keyOf(strategy) === 'canary' && !isGiven(at(strategy, 'trafficRouting')),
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
    return [partial(spec, '`template` with a `selector`, nor a `workloadRef`')];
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
    ...analysisRows(strategy, world),
    ...notificationRows(source),
  ];
};

export const fromRollout = (source: Source, world: World): Release => ({
  tool: 'Argo Rollouts',
  field: specOf(source),
  rows: rowsOf(specOf(source), world),
});
