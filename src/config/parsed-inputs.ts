// Parses each input on its own. Checks that involve several inputs are in release/conflicts.ts.

import type { ConfiguredMetric } from '../base/model/metric-spec.ts';
import type { ProviderSpec } from '../base/model/providers-spec.ts';
import type { ImageChange, RouteChoice, Spec, StepSpec } from '../base/model/spec.ts';
import { readAnalysisSpec } from './metrics/analysis.ts';
import { moveLogsPresetToAnalysis } from './metrics/logs-preset.ts';
import { readMetricList } from './metrics/metrics.ts';
import { movePodsPresetToAnalysis } from './metrics/pods-preset.ts';
import {
  type ConfigReader,
  getValidInput,
  readBooleanInput,
  readDurationInput,
  readOptionalChoiceInput,
} from './reader/fields.ts';
import { readObjectNameInput } from './reader/object-names.ts';
import { readCanarySize } from './release/canary-size.ts';
import { readChecksInput } from './release/checks.ts';
import { readAllowCopyAndPromoteAtInputs } from './release/cluster-options.ts';
import { readEngineInput } from './release/external-controller.ts';
import { readMirrorPercentage, readPreviewAndMatchInputs } from './release/header-routing.ts';
import { readImageInput } from './release/images.ts';
import { readLoadSpec } from './release/load.ts';
import { readLockInputs, readRolloutPolicy } from './release/policy.ts';
import { type AdapterCatalog, readRouteInputEntries } from './release/routes.ts';
import { readRolloutSteps, resolveSelectorSwitchFallback } from './release/steps.ts';
import { readWatchdogSpec } from './release/watchdog.ts';
import { readHelmApplyAndRelatedInputs } from './release/whole-release.ts';
import { withDefaultRule } from './text/reporter.ts';
import { warnOfSuspectVendorQueries, withTargetGroupLookup, withVendorApiCallCount } from './vendors/queries.ts';
import { readVendorConfig } from './vendors/vendor.ts';

/**
 * The parsed inputs, before it is checked that the command has all the inputs it requires. A field is null if its input
 * is unset or invalid.
 */
export type ParsedInputs = Omit<
  Spec,
  'command' | 'images' | 'deployment' | 'namespace' | 'steps' | 'metrics' | 'providers'
> & {
  readonly images: readonly ImageChange[] | null;
  readonly splitBy: 'router' | 'replicas';
  readonly steps: readonly StepSpec[] | null;
  readonly metrics: readonly ConfiguredMetric[] | null;
  readonly provider: ProviderSpec | null;
};

/**
 * Parses the inputs that make up a spec. Warnings are reported in the order in which this function reads the inputs.
 */
export const readAllInputs = (reader: ConfigReader, catalog: AdapterCatalog): ParsedInputs => {
  // The route is read first, because it determines the default weights.
  const route = readRouteInput(withDefaultRule('invalid-route', reader), catalog);
  const splitBy = route?.kind === 'replicas' ? 'replicas' : 'router';
  const headerRouting = readPreviewAndMatchInputs(withDefaultRule('invalid-traffic-match', reader));
  const mirror = readMirrorPercentage(withDefaultRule('invalid-mirror', reader));
  const steps = readRolloutSteps(
    withDefaultRule('invalid-steps', reader),
    route?.kind === 'selector' ? 'selector' : splitBy,
  );

  const images = readImages(withDefaultRule('invalid-image', reader));
  const wholeRelease = readHelmApplyAndRelatedInputs(reader, images);
  const service = readObjectNameInput(reader, 'service', 'label');
  const selectorFallback = resolveSelectorSwitchFallback(reader, route, steps);
  const canarySize = readCanarySize(reader, splitBy);

  const analysis = readAnalysisInputs(reader, catalog);
  const timeouts = readTimeouts(reader);
  const podLogs = readOptionalChoiceInput(reader, 'pod-logs') ?? 'auto';
  const failOnRollback = readBooleanInput(reader, 'fail-on-rollback');

  const lock = readLockInputs(reader);
  const controller = readEngineInput(reader);
  const policy = readRolloutPolicy(reader);
  const watchdog = readWatchdogSpec(withDefaultRule('invalid-watchdog', reader));
  const canaryDeployment = readObjectNameInput(reader, 'canary-deployment', 'subdomain');
  const clusterOptions = readAllowCopyAndPromoteAtInputs(reader);

  const checks = readChecksInput(withDefaultRule('invalid-check', reader));
  const load = readLoadSpec(withDefaultRule('invalid-load', reader));
  const isSticky = readBooleanInput(reader, 'sticky');

  return {
    images,
    ...wholeRelease,
    service,
    route,
    splitBy,
    steps,
    ...selectorFallback,
    ...canarySize,
    ...analysis,
    ...timeouts,
    podLogs,
    failOnRollback,
    ...lock,
    ...controller,
    policy,
    watchdog,
    // The manifest is read later, once the target Deployment is known.
    manifest: null,
    canaryDeployment,
    clusterOptions,
    ...checks,
    ...load,
    ...headerRouting,
    ...(mirror !== null && { mirror }),
    ...(isSticky && { sticky: true }),
  };
};

/** Returns null if `route` is unset, which means that the route is discovered. */
const readRouteInput = (reader: ConfigReader, catalog: AdapterCatalog): RouteChoice | null => {
  const tree = getValidInput(reader, 'route');
  return tree === null ? null : readRouteInputEntries(tree, catalog, reader.report);
};

const readImages = (reader: ConfigReader): ParsedInputs['images'] => {
  const tree = getValidInput(reader, 'image');
  return tree === null ? null : readImageInput(tree, reader);
};

const readAnalysisInputs = (
  reader: ConfigReader,
  catalog: AdapterCatalog,
): Pick<ParsedInputs, 'metrics' | 'provider' | 'analysis'> => {
  const { metrics, store } = readMetricsAndProvider(withDefaultRule('invalid-metric', reader), catalog);
  const analysis = readAnalysisSpec(withDefaultRule('invalid-analysis', reader));
  return moveLogsPresetToAnalysis(movePodsPresetToAnalysis({ metrics, provider: store, analysis }));
};

/**
 * Reads `store` before `metrics`, because the provider determines the query language. Metrics are not parsed if the
 * provider is unknown.
 */
const readMetricsAndProvider = (
  reader: ConfigReader,
  { presetNames, providers = [] }: AdapterCatalog,
): { readonly metrics: readonly ConfiguredMetric[] | null; readonly store: ProviderSpec | null } => {
  const provider = readVendorConfig(reader, providers);
  if (provider === null && reader.getInput('store') !== null) return { metrics: null, store: null };
  const tree = getValidInput(reader, 'metrics');
  const metrics = tree === null ? [] : readMetricList(tree, presetNames, reader, provider);
  if (provider === null) return { metrics, store: null };
  if (metrics?.every((metric) => metric.provider === undefined))
    reader.warn(
      'store-unused',
      '`store` is unused, because no metric has `requests` and `failures`, or `query`, in its query language',
    );
  warnOfSuspectVendorQueries(metrics ?? [], provider.kind, reader.warn);
  return {
    metrics: metrics && withVendorApiCallCount(metrics, provider),
    store: provider.spec && withTargetGroupLookup(provider.spec, metrics ?? []),
  };
};

const readTimeouts = (
  reader: ConfigReader,
): Pick<Spec, 'timeoutMs' | 'readyTimeoutMs' | 'drainMs' | 'noDataTimeoutMs'> => ({
  timeoutMs: readDurationInput(reader, 'timeout'),
  readyTimeoutMs: readDurationInput(reader, 'ready-timeout'),
  drainMs: readDurationInput(reader, 'drain'),
  noDataTimeoutMs: readDurationInput(reader, 'no-data-timeout'),
});
