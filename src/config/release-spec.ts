// Builds the spec for a release, and rejects inputs that conflict with each other or with the kind of release.

import type { ImageChange, RouteChoice, Spec } from '../model/spec.ts';
import { ALL_TRAFFIC } from '../util/units.ts';
import { relativiseMetricUrls } from './endpoints/web.ts';
import type { InputName } from './inputs/inputs.ts';
import { warnOfInfrequentMeasurements, warnOfUnreachableFailureLimit } from './metrics/metrics.ts';
import { applyVersionSelectorChecks } from './metrics/query-checks.ts';
import { hasPerVersionPlaceholder } from './metrics/syntax.ts';
import type { ParsedInputs } from './parsed-inputs.ts';
import { readMetricSources, reportMissingMetricSource } from './providers/providers.ts';
import { reportApplicationConflicts, usesHelmOrApply } from './release/application.ts';
import { NO_METRICS_WARNING, readExternalControllerSettings } from './release/external-controller.ts';
import { explainUninferableDeployment, inferDeploymentFromManifest, readManifestInput } from './release/manifest.ts';
import { reportUnreachableUntilWeight, warnOfApprovalExceedingTimeout } from './release/policy.ts';
import { formatWeightInput, reportStepsExceedingTimeout } from './release/steps.ts';
import {
  type ConfigReader,
  locateInput,
  readNonDeploymentKind,
  readObjectNameInput,
  requireInput,
} from './text/fields.ts';
import { withDefaultRule } from './text/tree.ts';
import { formatBacktickList, quoteUserValue } from './text/words.ts';

/** The short kind of a Knative Service, as written in both the `deployment` and `route` inputs. */
const KNATIVE_SERVICE_KIND = 'ksvc';

/** Inputs that only apply to Deployments, each with the reason why a Knative Service does not support it. */
const DEPLOYMENT_ONLY_INPUTS: readonly (readonly [name: InputName, reason: string])[] = [
  ['canary-deployment', 'it manages its own revisions'],
  ['service', 'it splits traffic with its own `spec.traffic`'],
  ['manifest', 'it can only be released with `image`'],
  ['copy', 'its controller creates the revisions'],
  ['load', 'its pods scale to zero without users'],
];

const reportDeploymentOnlyInputs = (
  reader: ConfigReader,
  { conduct, surroundings }: ParsedInputs,
  workloadTitle: string,
): void => {
  for (const [name, reason] of DEPLOYMENT_ONLY_INPUTS)
    if (reader.getInput(name) !== null)
      reader.report(
        locateInput(reader, name),
        `This input is not supported for a ${workloadTitle}, because ${reason}. Remove it`,
      );
  if (conduct.until?.kind === 'promotion')
    reader.report(
      locateInput(reader, 'until'),
      `\`until: promotion\` is not supported for a ${workloadTitle}, because a deploy step would have nothing to update. Use a weight`,
    );
  if (surroundings.promoteAt === 'last-step')
    reader.report(
      locateInput(reader, 'promote-at'),
      `This input is not supported for a ${workloadTitle}, because the canary revision becomes stable. Remove it`,
    );
};

const isWorkloadItsOwnRoute = (route: RouteChoice | null, name: string | null): boolean =>
  route === null ||
  (route.kind === 'objects' &&
    route.routes.every((routeRef) => routeRef.kind === KNATIVE_SERVICE_KIND && routeRef.name === name));

/**
 * A Knative Service splits its own traffic, so it is its own route. Reports inputs that conflict with that, and returns
 * an empty object for a Deployment.
 */
const resolveKnativeRoute = (
  reader: ConfigReader,
  parts: ParsedInputs,
  command: Spec['command'],
  name: string | null,
): Partial<Pick<Spec, 'workload' | 'route'>> => {
  const workloadKind = readNonDeploymentKind(reader);
  const { route } = parts;
  const place = locateInput(reader, 'route');
  if (workloadKind?.workload === undefined) {
    if (route?.kind === 'objects' && route.routes.some(({ kind }) => kind === KNATIVE_SERVICE_KIND))
      reader.report(
        place,
        'A Knative Service only routes to its own revisions. Release it with `deployment: ksvc/NAME`',
      );
    return {};
  }
  reportDeploymentOnlyInputs(reader, parts, workloadKind.title);
  if (command === 'rollback')
    reader.report(
      locateInput(reader, 'command'),
      '`rollback` only supports Deployments. Use `run` with the previous image',
    );
  if (!isWorkloadItsOwnRoute(route, name))
    reader.report(
      place,
      `A ${workloadKind.title} splits its own traffic. Remove \`route\`, or set it to ${quoteUserValue(`${KNATIVE_SERVICE_KIND}/${name}`)}`,
    );
  return {
    workload: workloadKind.workload,
    route: { kind: 'objects', routes: [{ kind: KNATIVE_SERVICE_KIND, name: name ?? '' }] },
  };
};

/**
 * Reports a `canary-deployment` that equals `deployment`, or that is combined with `manifest`, which would also define
 * the canary's pods.
 */
const reportCanaryDeploymentConflicts = (
  reader: ConfigReader,
  deployment: string | null,
  canary: string | null,
): void => {
  const input = reader.getInput('canary-deployment');
  if (input === null || canary === null) return;
  const { place } = input.tree;
  if (canary === deployment)
    reader.report(place, '`canary-deployment` is the same as `deployment`. Name a different Deployment');
  if (reader.getInput('manifest') !== null)
    reader.report(
      place,
      '`canary-deployment` cannot be combined with `manifest`, which would replace its pod template. Use `image`, or remove `canary-deployment`',
    );
};

/**
 * With `promote-at: last-step`, stable serves traffic throughout. Reports settings that need all traffic on the canary.
 */
const reportPromoteAtLastStepConflicts = (
  reader: ConfigReader,
  { steps, splitBy, conduct, surroundings }: Pick<ParsedInputs, 'steps' | 'splitBy' | 'conduct' | 'surroundings'>,
): void => {
  // With `route: replicas`, stable is always updated in place, so `promote-at: last-step` adds no conflicts.
  if (surroundings.promoteAt !== 'last-step' || steps === null || splitBy === 'replicas') return;
  const weights = steps.map(({ weight }) => weight);
  if (conduct.until?.kind === 'promotion')
    reader.report(
      locateInput(reader, 'until'),
      `\`until: promotion\` pauses with all traffic on the canary, which never happens with \`promote-at: last-step\`. Use one of the weights ${formatBacktickList(weights.map(formatWeightInput))}, or remove \`promote-at\``,
    );
  if (weights.at(-1) === ALL_TRAFFIC)
    reader.report(
      locateInput(reader, 'promote-at'),
      '`promote-at: last-step` updates stable while it serves traffic, but the last weight is 100%. End below 100, or remove `promote-at`',
    );
};

/**
 * The `image` input may be empty because GitHub drops job outputs that contain a secret:
 * https://docs.github.com/en/enterprise-server@3.15/actions/writing-workflows/choosing-what-your-workflow-does/passing-information-between-jobs
 */
const DROPPED_OUTPUT_HINT =
  '. If it comes from another job, note that GitHub drops outputs that contain a secret, such as a registry name';

/**
 * Builds the spec for `run`, `plan` or `rollback`, and checks the constraints between inputs. Returns null if a
 * required input is missing or invalid, which is reported.
 */
export const buildReleaseSpec = (reader: ConfigReader, parts: ParsedInputs, command: Spec['command']): Spec | null => {
  const { splitBy, images: inputImages, steps, metrics: parsedMetrics, store, ...rest } = parts;
  const usesManifest = command !== 'rollback' && reader.getInput('manifest') !== null;
  const needsImage = !usesManifest && !usesHelmOrApply(reader);
  if (command !== 'rollback' && needsImage) requireInput(reader, 'image', DROPPED_OUTPUT_HINT);
  const images =
    command === 'rollback'
      ? rejectVersionInputsForRollback(withDefaultRule('conflicting-inputs', reader))
      : !needsImage && reader.getInput('image') === null
        ? []
        : inputImages;
  const manifestDeployment = command === 'rollback' ? null : inferDeploymentFromManifest(reader, images ?? []);
  const hint =
    manifestDeployment === null && usesManifest && reader.getInput('deployment') === null
      ? explainUninferableDeployment(reader, images ?? [])
      : '';
  if (manifestDeployment === null && hint !== null) requireInput(reader, 'deployment', hint);
  const deployment = manifestDeployment ?? readObjectNameInput(reader, 'deployment', 'subdomain');
  const namespace = readNamespaceInput(reader);
  const imagePlace = locateInput(reader, 'image');
  const manifestTarget = deployment === null ? null : { deployment, namespace, images: images ?? [], imagePlace };
  const manifest = usesManifest ? readManifestInput(withDefaultRule('invalid-manifest', reader), manifestTarget) : null;
  const sources = { ...readMetricSources(withDefaultRule('invalid-provider', reader)), ...(store && { store }) };
  const metrics =
    parsedMetrics &&
    applyVersionSelectorChecks(
      relativiseMetricUrls(withDefaultRule('invalid-provider', reader), parsedMetrics, sources.web),
      deployment,
      reader.warn,
    );
  warnOfNoMetrics(reader);
  if (parts.judgement.pods === undefined || metrics?.length !== 0)
    reportMissingMetricSource(withDefaultRule('metrics-provider-missing', reader), metrics);
  reportIneffectiveAnalysisInputs(withDefaultRule('conflicting-inputs', reader), parts);
  // Metrics that select the same series for both versions are accepted with `scrape`, because direct scraping separates
  // canary from stable anyway.
  if (sources.scrape === null && parts.judgement.mode !== 'dry-run') reportSelfComparingMetrics(reader, metrics ?? []);
  if (reader.hasExternalController !== true)
    reportStepRelatedConflicts(withDefaultRule('conflicting-inputs', reader), parts);
  reportCanaryDeploymentConflicts(withDefaultRule('conflicting-inputs', reader), deployment, parts.canaryDeployment);
  reportApplicationConflicts(withDefaultRule('conflicting-inputs', reader), parts.conduct);
  reportPromoteAtLastStepConflicts(withDefaultRule('conflicting-inputs', reader), parts);
  const workloadFields = {
    ...resolveKnativeRoute(withDefaultRule('conflicting-inputs', reader), parts, command, deployment),
    ...readExternalControllerSettings(reader, manifest),
  };
  if (images === null || deployment === null || steps === null || metrics === null) return null;
  if (usesManifest && manifest === null) return null;
  return { command, images, deployment, namespace, steps, metrics, sources, ...rest, manifest, ...workloadFields };
};

/**
 * `rollback` does not take `image` or `manifest`. Either is an error as an input of this job, but only a warning in the
 * shared config file.
 */
const rejectVersionInputsForRollback = (reader: ConfigReader): readonly ImageChange[] => {
  for (const [name, noun] of [
    ['image', 'image'],
    ['manifest', 'file'],
  ] as const) {
    const input = reader.getInput(name);
    if (input?.source === 'input')
      reader.report(
        input.tree.place,
        `\`${name}\` cannot be combined with \`rollback\`, which restores the previous version. Remove it, or use \`run\` to release this ${noun}`,
      );
    if (input?.source === 'file')
      reader.warn(
        'rollback-ignores-version',
        `\`rollback\` restores the previous version and ignores \`${name}\` in the config file`,
      );
  }
  return [];
};

/** Reads `namespace` for a command on one Deployment, which does not accept `*`. */
export const readNamespaceInput = (reader: ConfigReader): string | null => {
  const tree = reader.getInput('namespace')?.tree;
  if (tree?.kind !== 'scalar' || tree.text.trim() !== '*') return readObjectNameInput(reader, 'namespace', 'label');
  reader.report(tree.place, "`namespace: *` is only valid with `status` and `sweep`. Use the Deployment's namespace");
  return null;
};

const warnOfNoMetrics = (reader: ConfigReader): void => {
  if (reader.getInput('metrics') === null && !reader.isPossiblyUnread('metrics') && reader.getInput('load') === null)
    reader.warn('metrics-not-configured', NO_METRICS_WARNING.message);
};

/**
 * Reports `require-evidence` without a metric that it applies to, and warns that `mode: dry-run` cannot trigger a
 * rollback.
 */
const reportIneffectiveAnalysisInputs = (reader: ConfigReader, { metrics, judgement }: ParsedInputs): void => {
  if (metrics === null || (reader.getInput('metrics') === null && reader.isPossiblyUnread('metrics'))) return;
  const comparedMetrics = metrics.filter(({ kind }) => kind !== 'measured');
  const place = reader.getInput('require-evidence')?.tree.place;
  if (judgement.requireEvidence !== null && place !== undefined && comparedMetrics.every(({ dryRun }) => dryRun)) {
    const reason = comparedMetrics.length === 0 ? 'none is configured' : 'all of them have `dry-run: true`';
    reader.report(
      place,
      `\`require-evidence\` needs a metric with \`requests\` and \`failures\`, \`histogram\` or \`preset\`, but ${reason}`,
    );
  }
  if (judgement.mode === 'dry-run' && metrics.length > 0)
    reader.warn('analysis-dry-run', 'With `mode: dry-run`, metrics are reported but cannot trigger a rollback');
};

/**
 * Reports if every deciding metric reads the same counters for canary and stable, because any version would then pass.
 * A `ceiling` does not help, because it only applies while stable is below it.
 */
const reportSelfComparingMetrics = (reader: ConfigReader, metrics: NonNullable<ParsedInputs['metrics']>): void => {
  const decidingMetrics = metrics.filter(({ dryRun }) => !dryRun);
  const comparesWithItself = (metric: (typeof metrics)[number]): boolean =>
    (metric.kind === 'counted' || metric.kind === 'latency') &&
    [metric.store, metric.endpoint].every((source) => source == null) &&
    !(metric.kind === 'counted' ? [metric.requests, metric.failures] : [metric.histogram]).some(
      hasPerVersionPlaceholder,
    );
  const [firstMetric] = decidingMetrics;
  if (firstMetric === undefined || !decidingMetrics.every(comparesWithItself)) return;
  reader.reportIneffectiveGate(
    'metric-compares-with-itself',
    locateInput(reader, 'metrics'),
    `No metric can detect a bad version. Metric ${quoteUserValue(firstMetric.name)} reads the same data for canary and stable. Select by \`{{pods}}\`, or use \`preset: auto\``,
  );
};

const reportStepRelatedConflicts = (
  reader: ConfigReader,
  { steps, metrics, splitBy, timeoutMs, conduct }: ParsedInputs,
): void => {
  if (steps === null) return;
  reportStepsExceedingTimeout(steps, timeoutMs, reader);
  if (conduct.onFailure === 'hold' && (splitBy === 'replicas' || readNonDeploymentKind(reader)?.workload !== undefined))
    reader.report(
      locateInput(reader, 'on-failure'),
      '`on-failure: hold` needs a Deployment behind a route that can send its pods no traffic. Remove `on-failure`',
    );
  warnOfInfrequentMeasurements(metrics ?? [], Math.min(...steps.map((step) => step.intervalMs)), reader.warn);
  warnOfUnreachableFailureLimit(metrics ?? [], Math.max(...steps.map((step) => step.intervalMs)), reader.warn);
  warnOfApprovalExceedingTimeout(steps, conduct.approval.timeoutMs, timeoutMs, reader.warn);
  const place = locateInput(reader, 'until');
  if (conduct.until !== null) reportUnreachableUntilWeight(conduct.until, steps, { place, report: reader.report });
};
