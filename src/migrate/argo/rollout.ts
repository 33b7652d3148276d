import { asStringMap } from '../../base/kube/selecting.ts';
import { convertAlertProvider } from '../alerts.ts';
import type { CanaryIdentifiers } from '../metrics/version-selectors.ts';
import { getRootField, getSpecField, type SourceField, type SourceObject } from '../read/field.ts';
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
import { applyFieldMappings, type FieldMappings, mapDurationToConfig, Row } from '../row.ts';
import { APPROVAL_STEP_NOTE, buildSelectorSwitchRows, ONE_MINUTE_MS } from '../steps.ts';
import { computeAnalysisDuration } from './analysis-timing.ts';
import { convertArgoCanaryPodSettings } from './canary-pods.ts';
import { convertArgoCanarySteps } from './canary-steps.ts';
import { convertArgoAnalyses } from './metrics.ts';
import { convertArgoTrafficRouting } from './traffic-routing.ts';

const MOVE_TO_DEPLOYMENT_NOTE = 'Move this to the Deployment that replaces the Rollout in your manifests.';

// The Rollout's fields are defined in argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
const SPEC_FIELD_MAPPINGS: FieldMappings = [
  ['replicas selector template minReadySeconds revisionHistoryLimit', Row.manual, MOVE_TO_DEPLOYMENT_NOTE],
  ['workloadRef.scaleDown', Row.converted, 'Not needed, because the Deployment runs the pods.'],
  ['progressDeadlineAbort', Row.changed, 'Pods that are not ready in time always trigger a rollback.'],
  ['paused', Row.changed, 'Use `command: pause` to pause a running rollout.'],
  ['restartAt', Row.unsupported, 'Use `kubectl rollout restart`.'],
  ['analysis', Row.unsupported, 'There is no AnalysisRun. Measurements appear in the report.'],
  [
    'strategy.type strategy.rollingUpdate',
    Row.manual,
    'This is a Deployment strategy, which Argo Rollouts ignores. Move it to the Deployment.',
  ],
];

const STRATEGY_FIELD_MAPPINGS: FieldMappings = [
  ['maxSurge maxUnavailable', Row.manual, MOVE_TO_DEPLOYMENT_NOTE],
  ['antiAffinity', Row.unsupported, 'No anti-affinity is added between canary and stable.'],
  [
    'canaryMetadata stableMetadata previewMetadata activeMetadata',
    Row.unsupported,
    'Role-specific pod labels and annotations are not supported. Select by `{{pods}}` in queries.',
  ],
  ['scaleDownDelayRevisionLimit', Row.converted, 'Not needed, because older versions keep no pods.'],
  ['replicaProgressThreshold', Row.unsupported, 'The ready threshold is not configurable.'],
  ['pingPong', Row.manual, 'Stable has a single Service. Point the route at it, and set `service`.'],
  [
    'canaryService',
    Row.manual,
    'Remove this Service and its route backend from your manifests. The action creates a canary Service for each rollout.',
  ],
  [
    'previewService',
    Row.manual,
    'This Service is no longer switched. Send testers to `SERVICE-canary`, which exists during a rollout.',
  ],
];

const convertCanaryStrategy = (canary: SourceField, context: MigrationContext): readonly Row[] => {
  const rows = [...convertArgoTrafficRouting(canary.get('trafficRouting'))];
  const service = canary.get('stableService');
  if (service.isSet()) rows.push(Row.config(service, { service: service.text() }));
  rows.push(
    ...convertArgoCanarySteps(canary, context),
    ...mapDurationToConfig(canary.get('scaleDownDelaySeconds'), 'drain'),
  );
  const dynamicStableScale = canary.get('dynamicStableScale');
  if (dynamicStableScale.isTrue()) {
    const text =
      'Converted to `promote-at: last-step`. Stable is not scaled down, but no second full set of pods is needed.';
    rows.push(Row.changed(dynamicStableScale, text, { 'promote-at': 'last-step' }));
  } else if (dynamicStableScale.isSet()) {
    rows.push(Row.converted(dynamicStableScale, 'Disabled.'));
  }
  return rows;
};

const ANALYSED_AFTER_SWITCH_NOTE =
  'Its metrics are now analysed after the switch, when users have the new version. To catch failures before that, add `load` or `checks`.';
const DEFAULT_SCALE_DOWN_DELAY_MS = 30_000;

const convertBlueGreenStrategy = (blueGreen: SourceField, context: MigrationContext): readonly Row[] => {
  const autoPromotion = blueGreen.get('autoPromotionEnabled');
  const activeService = blueGreen.get('activeService');
  const computePhaseDuration = (key: string, defaultMs: number, analysis: string): number =>
    Math.max(1000, blueGreen.duration(key) ?? defaultMs, computeAnalysisDuration(blueGreen.get(analysis), context));
  const beforeSwitchMs = computePhaseDuration('autoPromotionSeconds', ONE_MINUTE_MS, 'prePromotionAnalysis');
  const afterSwitchMs = computePhaseDuration(
    'scaleDownDelaySeconds',
    DEFAULT_SCALE_DOWN_DELAY_MS,
    'postPromotionAnalysis',
  );
  const isGated = autoPromotion.isSet() && !autoPromotion.isTrue();

  const rows: Row[] = [];
  if (activeService.isSet()) rows.push(Row.config(activeService, { service: activeService.text() }));
  rows.push(...buildSelectorSwitchRows(blueGreen, beforeSwitchMs, afterSwitchMs, isGated));
  if (isGated) rows.push(Row.changed(autoPromotion, APPROVAL_STEP_NOTE));
  else if (autoPromotion.isSet()) rows.push(Row.converted(autoPromotion, 'The steps.'));
  rows.push(
    ...applyFieldMappings(blueGreen, [['autoPromotionSeconds scaleDownDelaySeconds', Row.converted, 'The steps.']]),
  );
  const prePromotionAnalysis = blueGreen.get('prePromotionAnalysis');
  if (prePromotionAnalysis.isSet()) {
    rows.push(Row.remark(Row.manual(prePromotionAnalysis, ANALYSED_AFTER_SWITCH_NOTE)));
  }
  return rows;
};

const convertRollbackWindow = (window: SourceField): readonly Row[] => {
  if (!window.isSet()) return [];
  if (!window.number('revisions')) return [Row.converted(window, 'Disabled.')];
  const text =
    'Converted to a rollback workflow with `skip-analysis: true`, which restores the previous version. A reverted commit goes through all steps.';
  return [{ ...Row.changed(window, text), needsRollbackWorkflow: true }];
};

export const getArgoStrategyField = (spec: SourceField): SourceField =>
  spec.get('strategy', spec.isSet('strategy', 'blueGreen') ? 'blueGreen' : 'canary');

export const getRolloutDeploymentName = (spec: SourceField): string =>
  spec.text('workloadRef', 'name') || spec.source.name;

const collectCanaryIdentifiers = (strategy: SourceField, context: MigrationContext): CanaryIdentifiers => {
  const { name } = strategy.source;
  const readLabels = (...keys: readonly string[]): Readonly<Record<string, string>> =>
    Object.assign({}, ...keys.map((key) => asStringMap(strategy.get(key, 'labels').value)));
  const services = ['stableService', 'canaryService', 'activeService', 'previewService'].map((key) =>
    strategy.text(key),
  );
  return {
    // The pods are named after the Rollout, even if its `workloadRef` refers to a Deployment with another name.
    deployment: name,
    services: [name, ...services.filter(Boolean)],
    appLabelValues: listSelectorLabelValues(
      strategy.source,
      getRolloutDeploymentName(getSpecField(strategy.source)),
      context,
    ),
    canaryService: strategy.text('canaryService') || strategy.text('previewService'),
    stableService: strategy.text('stableService'),
    sharesLabelsWithStable: true,
    canaryOnlyLabels: readLabels('canaryMetadata', 'previewMetadata'),
    sharesOneService: !strategy.isSet('trafficRouting'),
    switchesSelector: strategy.key === 'blueGreen',
  };
};

const convertStrategyAnalyses = (strategy: SourceField, context: MigrationContext): readonly Row[] => {
  const steps = strategy.items('steps');
  const analyses = [
    ...['analysis', 'prePromotionAnalysis', 'postPromotionAnalysis'].map((key) => strategy.get(key)),
    ...steps.map((step) => step.get('analysis')),
  ].filter((field) => field.isSet());
  const experiments = steps.map((step) => step.get('experiment', 'analyses')).filter((field) => field.isSet());
  const names = collectCanaryIdentifiers(strategy, context);
  return convertArgoAnalyses(analyses, experiments, { migrationContext: context, names });
};

const convertNotificationAnnotations = (source: SourceObject): readonly Row[] =>
  getRootField(source)
    .children('metadata', 'annotations')
    .filter((annotation) => annotation.key.startsWith('notifications.argoproj.io/subscribe.'))
    .map((annotation) => convertAlertProvider(annotation, annotation.key.split('.').at(-1) ?? ''));

const convertRolloutSpec = (spec: SourceField, context: MigrationContext): readonly Row[] => {
  const { source } = spec;
  const reference = spec.get('workloadRef');
  const hasOwnPods = spec.isSet('template') && spec.isSet('selector');
  if (!reference.isSet() && !hasOwnPods)
    return [buildIncompleteObjectRow(spec, '`template` with a `selector`, and no `workloadRef`')];
  const unsupportedRow = checkWorkloadKindSupported(reference);
  if (unsupportedRow !== null) return [unsupportedRow];

  const rows: Row[] = [];
  if (reference.isSet()) {
    rows.push(...convertDeploymentReference(reference, context));
  } else {
    const name = getRootField(source).get('metadata', 'name');
    rows.push(
      Row.config(name, { deployment: source.name }),
      buildImageInputRow(name, spec.get('template'), source.name),
    );
  }
  const strategy = getArgoStrategyField(spec);
  rows.push(
    convertSourceNamespace(source),
    ...convertProgressDeadline(spec),
    ...applyFieldMappings(spec, SPEC_FIELD_MAPPINGS),
    ...applyFieldMappings(strategy, STRATEGY_FIELD_MAPPINGS),
  );
  if (strategy.key === 'canary') rows.push(...convertCanaryStrategy(strategy, context));
  else rows.push(...convertBlueGreenStrategy(strategy, context));
  rows.push(
    ...convertArgoCanaryPodSettings(strategy),
    ...convertRollbackWindow(spec.get('rollbackWindow')),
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
