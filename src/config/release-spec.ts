// Assembles the spec of a release, and refuses inputs that conflict with each other or with the kind of release.

import { atInput } from '../findings/position.ts';
import type { ImageChange, RouteChoice, Spec } from '../rollout/model/spec.ts';
import { ALL_TRAFFIC } from '../util/units.ts';
import { belowWeb } from './endpoints/web.ts';
import { warnOfRare, warnOfTolerance } from './metrics/metrics.ts';
import { withNameChecks } from './metrics/query-checks.ts';
import { selectsByVersion } from './metrics/syntax.ts';
import type { Parts } from './parts.ts';
import { readSources, reportWithoutSource } from './providers/providers.ts';
import { hasOwnVersion, reportApplicationConflicts } from './release/application.ts';
import { NO_METRICS_WARNING, readFollowed } from './release/followed.ts';
import { deploymentsHint, onlyDeployment, readManifest } from './release/manifest.ts';
import { reportUnreachable, warnOfLateApproval } from './release/policy.ts';
import { formatPercent, reportTooLong } from './release/steps.ts';
import { nameOf, type Reading, releasedKind, requireInput } from './text/fields.ts';
import { under } from './text/tree.ts';
import { listed, quote } from './text/words.ts';

/** The word of its route, and of itself. */
const KNATIVE = 'ksvc';

/** What a Deployment needs, and what keeps and splits its versions itself has no use for. */
const OF_DEPLOYMENTS = {
  'canary-deployment': 'it manages its own revisions',
  service: 'it splits traffic with its own `spec.traffic`',
  manifest: 'it can only be released with `image`',
  copy: 'its controller creates the revisions',
  load: 'its pods scale to zero without users',
} as const;

const placeOf = (reading: Reading, name: string) => reading.given(name)?.tree.place ?? atInput(name);

const reportOthers = (reading: Reading, { conduct, surroundings }: Parts, what: string): void => {
  for (const [name, why] of Object.entries(OF_DEPLOYMENTS))
    if (reading.given(name) !== null)
      reading.report(placeOf(reading, name), `This input is not supported for a ${what}, because ${why}. Remove it`);
  if (conduct.until?.kind === 'promotion')
    reading.report(
      placeOf(reading, 'until'),
      `\`until: promotion\` is not supported for a ${what}, because a deploy step would have nothing to update. Use a weight`,
    );
  if (surroundings.promoteAt === 'last-step')
    reading.report(
      placeOf(reading, 'promote-at'),
      `This input is not supported for a ${what}, because the canary revision becomes stable. Remove it`,
    );
};

const isOwn = (route: RouteChoice | null, name: string | null): boolean =>
  route === null ||
  (route.kind === 'objects' && route.routes.every((one) => one.kind === KNATIVE && one.name === name));

/** A workload that splits its own traffic is its own route. Reports conflicting inputs. Returns {} for a Deployment. */
const ownRoute = (
  reading: Reading,
  parts: Parts,
  command: Spec['command'],
  name: string | null,
): Partial<Pick<Spec, 'workload' | 'route'>> => {
  const other = releasedKind(reading);
  const { route } = parts;
  const place = placeOf(reading, 'route');
  if (other?.workload === undefined) {
    if (route?.kind === 'objects' && route.routes.some(({ kind }) => kind === KNATIVE))
      reading.report(
        place,
        'A Knative Service only routes to its own revisions. Release it with `deployment: ksvc/NAME`',
      );
    return {};
  }
  reportOthers(reading, parts, other.title);
  if (command === 'rollback')
    reading.report(
      placeOf(reading, 'command'),
      '`rollback` only supports Deployments. Use `run` with the previous image',
    );
  if (!isOwn(route, name))
    reading.report(
      place,
      `A ${other.title} splits its own traffic. Remove \`route\`, or set it to ${quote(`${KNATIVE}/${name}`)}`,
    );
  return { workload: other.workload, route: { kind: 'objects', routes: [{ kind: KNATIVE, name: name ?? '' }] } };
};

/** The two Deployments of a pair, and what else would say what the canary is. */
const reportPair = (reading: Reading, deployment: string | null, canary: string | null): void => {
  const given = reading.given('canary-deployment');
  if (given === null || canary === null) return;
  const { place } = given.tree;
  if (canary === deployment)
    reading.report(place, '`canary-deployment` is the same as `deployment`. Name a different Deployment');
  if (reading.given('manifest') !== null)
    reading.report(
      place,
      '`canary-deployment` cannot be combined with `manifest`, which would replace its pod template. Use `image`, or remove `canary-deployment`',
    );
};

/** Updated in place, stable has users all the time: what needs all of them on the canary does not go with it. */
const reportInPlace = (
  reading: Reading,
  { steps, splitBy, conduct, surroundings }: Pick<Parts, 'steps' | 'splitBy' | 'conduct' | 'surroundings'>,
): void => {
  // Where pods are the weight, stable is always updated in place.
  if (surroundings.promoteAt !== 'last-step' || steps === null || splitBy === 'replicas') return;
  const weights = steps.map(({ weight }) => weight);
  const placeOf = (name: string) => reading.given(name)?.tree.place ?? atInput(name);
  if (conduct.until?.kind === 'promotion')
    reading.report(
      placeOf('until'),
      `\`until: promotion\` pauses with all traffic on the canary, which never happens with \`promote-at: last-step\`. Use one of the weights ${listed(weights.map(formatPercent))}, or remove \`promote-at\``,
    );
  if (weights.at(-1) === ALL_TRAFFIC)
    reading.report(
      placeOf('promote-at'),
      '`promote-at: last-step` updates stable while it serves traffic, but the last weight is 100%. End below 100, or remove `promote-at`',
    );
};

/** https://docs.github.com/en/enterprise-server@3.15/actions/writing-workflows/choosing-what-your-workflow-does/passing-information-between-jobs */
const LOST =
  '. If it comes from another job, note that GitHub drops outputs that contain a secret, such as a registry name';

/** What `run`, `plan` and `rollback` need, with the rules between inputs. null: something is missing or wrong, and reported. */
export const releaseSpec = (reading: Reading, parts: Parts, command: Spec['command']): Spec | null => {
  const { splitBy, images: given, steps, metrics: written, store, ...rest } = parts;
  const isFile = command !== 'rollback' && reading.given('manifest') !== null;
  const needsImage = !isFile && !hasOwnVersion(reading);
  if (command !== 'rollback' && needsImage) requireInput(reading, 'image', LOST);
  const images =
    command === 'rollback'
      ? noVersion(under('conflicting-inputs', reading))
      : !needsImage && reading.given('image') === null
        ? []
        : given;
  const ofManifest = command === 'rollback' ? null : onlyDeployment(reading, images ?? []);
  const hint =
    ofManifest === null && isFile && reading.given('deployment') === null ? deploymentsHint(reading, images ?? []) : '';
  if (ofManifest === null && hint !== null) requireInput(reading, 'deployment', hint);
  const deployment = ofManifest ?? nameOf(reading, 'deployment', 'subdomain');
  const namespace = namespaceOf(reading);
  const imagePlace = reading.given('image')?.tree.place ?? atInput('image');
  const wanted = deployment === null ? null : { deployment, namespace, images: images ?? [], imagePlace };
  const manifest = isFile ? readManifest(under('invalid-manifest', reading), wanted) : null;
  const sources = { ...readSources(under('invalid-provider', reading)), ...(store && { store }) };
  const metrics =
    written &&
    withNameChecks(belowWeb(under('invalid-provider', reading), written, sources.web), deployment, reading.warn);
  warnOfNoMetrics(reading);
  if (parts.judgement.pods === undefined || metrics?.length !== 0)
    reportWithoutSource(under('metrics-provider-missing', reading), metrics);
  reportUnusedAnalysis(under('conflicting-inputs', reading), parts);
  // Direct scraping separates the versions anyway.
  if (sources.scrape === null && parts.judgement.mode !== 'dry-run') reportSameCounts(reading, metrics ?? []);
  if (reading.follows !== true) reportBetween(under('conflicting-inputs', reading), parts);
  reportPair(under('conflicting-inputs', reading), deployment, parts.canaryDeployment);
  reportApplicationConflicts(under('conflicting-inputs', reading), parts.conduct);
  reportInPlace(under('conflicting-inputs', reading), parts);
  const own = {
    ...ownRoute(under('conflicting-inputs', reading), parts, command, deployment),
    ...readFollowed(reading, manifest),
  };
  if (images === null || deployment === null || steps === null || metrics === null) return null;
  if (isFile && manifest === null) return null;
  return { command, images, deployment, namespace, steps, metrics, sources, ...rest, manifest, ...own };
};

/** A version in the shared config file is only a warning. As an input of this job, it is an error. */
const noVersion = (reading: Reading): readonly ImageChange[] => {
  for (const [name, what] of [
    ['image', 'image'],
    ['manifest', 'file'],
  ] as const) {
    const given = reading.given(name);
    if (given?.source === 'input')
      reading.report(
        given.tree.place,
        `\`${name}\` cannot be combined with \`rollback\`, which restores the previous version. Remove it, or use \`run\` to release this ${what}`,
      );
    if (given?.source === 'file')
      reading.warn(
        'rollback-ignores-version',
        `\`rollback\` restores the previous version and ignores \`${name}\` in the config file`,
      );
  }
  return [];
};

/** `*` is not for what works on one Deployment. */
export const namespaceOf = (reading: Reading): string | null => {
  const given = reading.given('namespace')?.tree;
  if (given?.kind !== 'scalar' || given.text.trim() !== '*') return nameOf(reading, 'namespace', 'label');
  reading.report(given.place, "`namespace: *` is only valid with `status` and `sweep`. Use the Deployment's namespace");
  return null;
};

const warnOfNoMetrics = (reading: Reading): void => {
  if (reading.given('metrics') === null && !reading.unread('metrics') && reading.given('load') === null)
    reading.warn('metrics-not-configured', NO_METRICS_WARNING.message);
};

/** The analysis inputs need a metric to apply to. */
const reportUnusedAnalysis = (reading: Reading, { metrics, judgement }: Parts): void => {
  if (metrics === null || (reading.given('metrics') === null && reading.unread('metrics'))) return;
  const evidence = metrics.filter(({ kind }) => kind !== 'measured');
  const place = reading.given('require-evidence')?.tree.place;
  if (judgement.requireEvidence !== null && place !== undefined && evidence.every(({ dryRun }) => dryRun)) {
    const found = evidence.length === 0 ? 'none is configured' : 'all of them have `dry-run: true`';
    reading.report(
      place,
      `\`require-evidence\` needs a metric with \`requests\` and \`failures\`, \`histogram\` or \`preset\`, but ${found}`,
    );
  }
  if (judgement.mode === 'dry-run' && metrics.length > 0)
    reading.warn('analysis-dry-run', 'With `mode: dry-run`, metrics are reported but cannot trigger a rollback');
};

/**
 * If the only metric compares the same counters with themselves, any version would pass. `ceiling` does not help,
 * because it only applies while stable is below it.
 */
const reportSameCounts = (reading: Reading, metrics: NonNullable<Parts['metrics']>): void => {
  const deciding = metrics.filter(({ dryRun }) => !dryRun);
  const isBlind = (metric: (typeof metrics)[number]): boolean =>
    (metric.kind === 'counted' || metric.kind === 'latency') &&
    [metric.store, metric.endpoint].every((other) => other == null) &&
    !(metric.kind === 'counted' ? [metric.requests, metric.failures] : [metric.histogram]).some(selectsByVersion);
  const [first] = deciding;
  if (first === undefined || !deciding.every(isBlind)) return;
  reading.reportBlind(
    'metric-compares-with-itself',
    reading.given('metrics')?.tree.place ?? atInput('metrics'),
    `No metric can detect a bad version. Metric ${quote(first.name)} reads the same data for canary and stable. Select by \`{{pods}}\`, or use \`preset: auto\``,
  );
};

const reportBetween = (reading: Reading, { steps, metrics, splitBy, timeoutMs, conduct }: Parts): void => {
  if (steps === null) return;
  reportTooLong(steps, timeoutMs, reading);
  if (conduct.onFailure === 'hold' && (splitBy === 'replicas' || releasedKind(reading)?.workload !== undefined))
    reading.report(
      placeOf(reading, 'on-failure'),
      '`on-failure: hold` needs a Deployment behind a route that can send its pods no traffic. Remove `on-failure`',
    );
  warnOfRare(metrics ?? [], Math.min(...steps.map((step) => step.intervalMs)), reading.warn);
  warnOfTolerance(metrics ?? [], Math.max(...steps.map((step) => step.intervalMs)), reading.warn);
  warnOfLateApproval(steps, conduct.approval.timeoutMs, timeoutMs, reading.warn);
  const place = reading.given('until')?.tree.place ?? atInput('until');
  if (conduct.until !== null) reportUnreachable(conduct.until, steps, { place, report: reading.report });
};
