import { asStringMap } from '../../../core/workloads/deployment/read/shape.ts';
import { convertAlertProvider } from '../alerts.ts';
import type { CanaryIdentifiers } from '../metrics/version-selectors.ts';
import {
  getFieldKey,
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
  buildChangedBehaviourRow,
  buildConvertedFieldRow,
  buildManualStepRow,
  buildUnsupportedFieldRow,
  type ConversionRow,
  type FieldMappings,
  mapDurationToConfig,
  mapFieldToConfig,
  markConversionRowAsRemark,
} from '../row.ts';
import { APPROVAL_STEP_NOTE, buildSelectorSwitchRows, ONE_MINUTE_MS } from '../steps.ts';
import { computeAnalysisDuration } from './analysis-timing.ts';
import { convertArgoCanaryPodSettings } from './canary-pods.ts';
import { convertArgoCanarySteps } from './canary-steps.ts';
import { convertArgoAnalyses } from './metrics.ts';
import { convertArgoTrafficRouting } from './traffic-routing.ts';

const MOVE_TO_DEPLOYMENT_NOTE = 'Move this to the Deployment that replaces the Rollout in your manifests.';

// The Rollout's fields are defined in argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
const SPEC_FIELD_MAPPINGS: FieldMappings = [
  ['replicas selector template minReadySeconds revisionHistoryLimit', buildManualStepRow, MOVE_TO_DEPLOYMENT_NOTE],
  ['workloadRef.scaleDown', buildConvertedFieldRow, 'Not needed, because the Deployment runs the pods.'],
  ['progressDeadlineAbort', buildChangedBehaviourRow, 'Pods that are not ready in time always trigger a rollback.'],
  ['paused', buildChangedBehaviourRow, 'Use `command: pause` to pause a running rollout.'],
  ['restartAt', buildUnsupportedFieldRow, 'Use `kubectl rollout restart`.'],
  ['analysis', buildUnsupportedFieldRow, 'There is no AnalysisRun. Measurements appear in the report.'],
  [
    'strategy.type strategy.rollingUpdate',
    buildManualStepRow,
    'This is a Deployment strategy, which Argo Rollouts ignores. Move it to the Deployment.',
  ],
];

const STRATEGY_FIELD_MAPPINGS: FieldMappings = [
  ['maxSurge maxUnavailable', buildManualStepRow, MOVE_TO_DEPLOYMENT_NOTE],
  ['antiAffinity', buildUnsupportedFieldRow, 'No anti-affinity is added between canary and stable.'],
  [
    'canaryMetadata stableMetadata previewMetadata activeMetadata',
    buildUnsupportedFieldRow,
    'Role-specific pod labels and annotations are not supported. Select by `{{pods}}` in queries.',
  ],
  ['scaleDownDelayRevisionLimit', buildConvertedFieldRow, 'Not needed, because older versions keep no pods.'],
  ['replicaProgressThreshold', buildUnsupportedFieldRow, 'The ready threshold is not configurable.'],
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
    rows.push(buildChangedBehaviourRow(dynamicStableScale, text, { 'promote-at': 'last-step' }));
  } else if (isFieldSet(dynamicStableScale)) {
    rows.push(buildConvertedFieldRow(dynamicStableScale, 'Disabled.'));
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
  if (isGated) rows.push(buildChangedBehaviourRow(autoPromotion, APPROVAL_STEP_NOTE));
  else if (isFieldSet(autoPromotion)) rows.push(buildConvertedFieldRow(autoPromotion, 'The steps.'));
  rows.push(
    ...applyFieldMappings(blueGreen, [
      ['autoPromotionSeconds scaleDownDelaySeconds', buildConvertedFieldRow, 'The steps.'],
    ]),
  );
  const prePromotionAnalysis = getSubfield(blueGreen, 'prePromotionAnalysis');
  if (isFieldSet(prePromotionAnalysis)) {
    rows.push(markConversionRowAsRemark(buildManualStepRow(prePromotionAnalysis, ANALYSED_AFTER_SWITCH_NOTE)));
  }
  return rows;
};

const convertRollbackWindow = (window: SourceField): readonly ConversionRow[] => {
  if (!isFieldSet(window)) return [];
  if (!readFieldNumber(window, 'revisions')) return [buildConvertedFieldRow(window, 'Disabled.')];
  const text =
    'Converted to a rollback workflow with `skip-analysis: true`, which restores the previous version. A reverted commit goes through all steps.';
  return [{ ...buildChangedBehaviourRow(window, text), isFastRollback: true }];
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
    sharesLabelsWithStable: true,
    labels: readLabels('canaryMetadata', 'previewMetadata'),
    sharesOneService: !isFieldSet(getSubfield(strategy, 'trafficRouting')),
    switchesSelector: getFieldKey(strategy) === 'blueGreen',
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
    migrationContext: context,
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
