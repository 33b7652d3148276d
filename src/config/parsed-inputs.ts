// Parses each input on its own. Checks that involve several inputs are in release-spec.ts and control-spec.ts.

import type { ProviderSpec } from '../model/providers-spec.ts';
import {
  type ClusterOptionsSpec,
  COPIED_KINDS,
  type ConfiguredMetric,
  type CopiedKind,
  type ImageChange,
  type RouteChoice,
  type Spec,
  type StepSpec,
} from '../model/spec.ts';
import type { InputName } from './inputs/inputs.ts';
import { getInputDefinition } from './inputs/inputs.ts';
import { readAnalysisSpec } from './metrics/analysis.ts';
import { readMetricList } from './metrics/metrics.ts';
import { movePodsPresetToAnalysis } from './metrics/pods-preset.ts';
import { readApplicationSpec } from './release/application.ts';
import { readCanarySize } from './release/canary-size.ts';
import { readChecksInput } from './release/checks.ts';
import { readMirrorPercentage, readPreviewAndMatchInputs } from './release/cohort.ts';
import { readEngineInput } from './release/external-controller.ts';
import { readImageInput } from './release/images.ts';
import { readLoadSpec } from './release/load.ts';
import { readLockInputs, readRolloutPolicy } from './release/policy.ts';
import { type AdapterCatalog, readRouteChoice } from './release/routes.ts';
import { readRolloutSteps, resolveSelectorSwitchFallback } from './release/steps.ts';
import { readWatchdogSpec } from './release/watchdog.ts';
import {
  type ConfigReader,
  getValidInput,
  readBooleanInput,
  readDurationInput,
  readInputAsOneOf,
  readObjectNameInput,
  readOptionalChoiceInput,
} from './text/fields.ts';
import { splitOnCommasAndLines, type TextPart, withDefaultRule } from './text/tree.ts';
import { quoteUserValue, suggestClosestName } from './text/words.ts';
import { listVendorQueryWarnings, withProviderRequestCount, withTargetGroupLookup } from './vendors/queries.ts';
import { readVendorConfig } from './vendors/vendor.ts';

// Matches an entry of `allow`, which is either a word such as `drift`, or a kind and object name such as
// `NetworkPolicy/deny-all`.
const ALLOW_ENTRY = /^[A-Za-z][A-Za-z0-9-]*(?:\/[a-z0-9](?:[-a-z0-9.:]*[a-z0-9])?)?$/;

/** Reads the `allow`, `copy` and `promote-at` inputs. */
const readClusterOptions = (reader: ConfigReader): ClusterOptionsSpec => ({
  allow: readListInput(reader, 'allow', (part) => {
    // An `allow` entry may also be pasted in the form that error messages use: `NetworkPolicy "deny-all"`.
    const text = part.text.replace(/^([A-Za-z]+)\s+"?([^"\s]+)"?$/, '$1/$2');
    if (ALLOW_ENTRY.test(text)) return text;
    reader.report(
      part.place,
      `Invalid \`allow\` entry ${quoteUserValue(part.text)}. Use the value shown in the pre-flight error, such as \`NetworkPolicy/deny-all\` or \`drift\``,
    );
    return null;
  }),
  copy: readListInput(reader, 'copy', (part) => parseCopiedKind(reader, part)),
  promoteAt: readPromoteAt(reader),
});

const readPromoteAt = (reader: ConfigReader): ClusterOptionsSpec['promoteAt'] => {
  const choice =
    readInputAsOneOf(reader, 'promote-at', ['100', 'last-step']) ?? getInputDefinition('promote-at').defaultValue;
  return choice === '100' ? 'all-traffic' : 'last-step';
};

/** The short names of policy kinds, as listed by `kubectl api-resources`. */
const KIND_SHORT_NAMES: Readonly<Record<string, string>> = {
  netpol: 'networkpolicy',
  pdb: 'poddisruptionbudget',
  smon: 'servicemonitor',
  pmon: 'podmonitor',
  dr: 'destinationrule',
};

const parseCopiedKind = (reader: ConfigReader, { text, place }: TextPart): CopiedKind | null => {
  const lowerCaseText = text.toLowerCase();
  const singularName = KIND_SHORT_NAMES[lowerCaseText] ?? lowerCaseText.replace(/ies$/, 'y').replace(/([a-z])s$/, '$1');
  const kind = COPIED_KINDS.find(
    (candidate) => candidate.toLowerCase() === singularName || candidate.toLowerCase() === lowerCaseText,
  );
  if (kind === undefined)
    reader.report(
      place,
      `Objects of kind ${quoteUserValue(text)} cannot be copied${suggestClosestName(text, COPIED_KINDS)}`,
    );
  return kind ?? null;
};

/** Parses each item of a list input, in order. Duplicates and invalid items are dropped. */
const readListInput = <Value>(
  reader: ConfigReader,
  name: InputName,
  parseItem: (part: TextPart) => Value | null,
): readonly Value[] => {
  const tree = getValidInput(reader, name);
  const parts = tree === null ? [] : splitOnCommasAndLines(tree);
  return [...new Set(parts.flatMap((part) => parseItem(part) ?? []))];
};

/**
 * Reads `store` before `metrics`, because the provider determines the query language. Metrics are not parsed if the
 * provider is unknown.
 */
const readMetricsAndProvider = (
  reader: ConfigReader,
  { presets, stores = [] }: AdapterCatalog,
): { readonly metrics: readonly ConfiguredMetric[] | null; readonly store: ProviderSpec | null } => {
  const provider = readVendorConfig(reader, stores);
  if (provider === null && reader.getInput('store') !== null) return { metrics: null, store: provider };
  const tree = getValidInput(reader, 'metrics');
  const metrics = tree === null ? [] : readMetricList(tree, presets, reader, provider);
  if (provider === null) return { metrics, store: provider };
  if (metrics?.every((metric) => metric.store === undefined))
    reader.warn(
      'store-unused',
      '`store` is unused, because no metric has `requests` and `failures`, or `query`, in its query language',
    );
  for (const warning of listVendorQueryWarnings(metrics ?? [], provider.kind)) reader.warn(...warning);
  return {
    metrics: metrics && withProviderRequestCount(metrics, provider),
    store: provider.spec && withTargetGroupLookup(provider.spec, metrics ?? []),
  };
};

/**
 * The parsed inputs before any command's requirements are checked. A field is null if its input is unset, or is invalid
 * and was reported.
 */
export type ParsedInputs = Omit<
  Spec,
  'command' | 'images' | 'deployment' | 'namespace' | 'steps' | 'metrics' | 'sources'
> & {
  readonly images: readonly ImageChange[] | null;
  readonly splitBy: 'router' | 'replicas';
  readonly steps: readonly StepSpec[] | null;
  readonly metrics: readonly ConfiguredMetric[] | null;
  readonly store: ProviderSpec | null;
};

export const readAllInputs = (reader: ConfigReader, catalog: AdapterCatalog): ParsedInputs => {
  const image = getValidInput(reader, 'image');
  const route = readRouteInput(reader, catalog);
  const cohort = readPreviewAndMatchInputs(withDefaultRule('invalid-traffic-match', reader));
  const mirror = readMirrorPercentage(withDefaultRule('invalid-mirror', reader));
  const splitBy = route?.kind === 'replicas' ? 'replicas' : 'router';
  const steps = readRolloutSteps(
    withDefaultRule('invalid-steps', reader),
    route?.kind === 'selector' ? route.kind : splitBy,
  );
  const images = image === null ? null : readImageInput(image, withDefaultRule('invalid-image', reader));
  return {
    images,
    ...readApplicationSpec(reader, images),
    service: readObjectNameInput(reader, 'service', 'label'),
    route,
    splitBy,
    steps,
    ...resolveSelectorSwitchFallback(reader, route, steps),
    ...readCanarySize(reader, splitBy),
    ...movePodsPresetToAnalysis({
      ...readMetricsAndProvider(withDefaultRule('invalid-metric', reader), catalog),
      judgement: readAnalysisSpec(withDefaultRule('invalid-analysis', reader)),
    }),
    timeoutMs: readDurationInput(reader, 'timeout'),
    readyTimeoutMs: readDurationInput(reader, 'ready-timeout'),
    drainMs: readDurationInput(reader, 'drain'),
    noDataTimeoutMs: readDurationInput(reader, 'no-data-timeout'),
    podLogs: readOptionalChoiceInput(reader, 'pod-logs') ?? 'auto',
    failOnRollback: readBooleanInput(reader, 'fail-on-rollback'),
    ...readLockInputs(reader),
    ...readEngineInput(reader),
    conduct: readRolloutPolicy(reader),
    watchdog: readWatchdogSpec(withDefaultRule('invalid-watchdog', reader)),
    // The manifest is read later, once the target Deployment is known.
    manifest: null,
    canaryDeployment: readObjectNameInput(reader, 'canary-deployment', 'subdomain'),
    surroundings: readClusterOptions(reader),
    ...readChecksInput(withDefaultRule('invalid-check', reader)),
    ...readLoadSpec(withDefaultRule('invalid-load', reader)),
    ...cohort,
    ...(mirror === null ? {} : { mirror }),
    ...(readBooleanInput(reader, 'sticky') && { sticky: true }),
  };
};

/** Returns null if `route` is unset or `auto`, which both mean that the route is discovered. */
const readRouteInput = (reader: ConfigReader, catalog: AdapterCatalog): RouteChoice | null => {
  const tree = getValidInput(reader, 'route');
  const isAuto = tree?.kind === 'scalar' && tree.text.trim().toLowerCase() === 'auto';
  return tree === null || isAuto
    ? null
    : readRouteChoice(tree, catalog, withDefaultRule('invalid-route', reader).report);
};
