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
  'canary-deployment': 'it keeps its versions side by side itself',
  service: 'its traffic is split by its own `spec.traffic`',
  manifest: 'it is released by `image`',
  copy: 'its versions are made by its own controller',
} as const;

const placeOf = (reading: Reading, name: string) => reading.given(name)?.tree.place ?? atInput(name);

const reportOthers = (reading: Reading, { conduct, surroundings }: Parts, what: string): void => {
  for (const [name, why] of Object.entries(OF_DEPLOYMENTS))
    if (reading.given(name) !== null)
      reading.report(placeOf(reading, name), `not with a ${what}: ${why}; leave it out`);
  if (conduct.until?.kind === 'promotion')
    reading.report(
      placeOf(reading, 'until'),
      `not with a ${what}: at the end there is nothing left for a deploy step to update; name a weight`,
    );
  if (surroundings.promoteAt === 'last-step')
    reading.report(placeOf(reading, 'promote-at'), `not with a ${what}: its canary is the next stable; leave it out`);
};

const isOwn = (route: RouteChoice | null, name: string | null): boolean =>
  route === null ||
  (route.kind === 'objects' && route.routes.every((one) => one.kind === KNATIVE && one.name === name));

/** What splits its traffic itself is its own route. Reports what else was asked for; {}: a Deployment is released. */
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
        'a Service of Knative leads to its own versions only; release it by `deployment: ksvc/NAME`',
      );
    return {};
  }
  reportOthers(reading, parts, other.title);
  if (command === 'rollback')
    reading.report(
      placeOf(reading, 'command'),
      `\`rollback\` knows the version before of Deployments only; release that one's image with \`run\``,
    );
  if (!isOwn(route, name))
    reading.report(
      place,
      `a ${other.title} splits its traffic itself; leave \`route\` out, or write ${quote(`${KNATIVE}/${name}`)}`,
    );
  return { workload: other.workload, route: { kind: 'objects', routes: [{ kind: KNATIVE, name: name ?? '' }] } };
};

/** The two Deployments of a pair, and what else would say what the canary is. */
const reportPair = (reading: Reading, deployment: string | null, canary: string | null): void => {
  const given = reading.given('canary-deployment');
  if (given === null || canary === null) return;
  const { place } = given.tree;
  if (canary === deployment)
    reading.report(place, `names stable itself, as \`deployment\` does; name the other Deployment`);
  if (reading.given('manifest') !== null)
    reading.report(
      place,
      'not with `manifest`, whose whole template a Deployment of your own would not keep; use `image`, or leave `canary-deployment` out',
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
      `\`promotion\` waits with all traffic on the canary, which it never has with \`promote-at: last-step\`; write one of the weights ${listed(weights.map(formatPercent))}, or leave \`promote-at\` out`,
    );
  if (weights.at(-1) === ALL_TRAFFIC)
    reading.report(
      placeOf('promote-at'),
      '`last-step` updates stable while it has users, and at the last weight, 100 %, it has none; end the weights below 100, or leave `promote-at` out',
    );
};

/** https://docs.github.com/en/enterprise-server@3.15/actions/writing-workflows/choosing-what-your-workflow-does/passing-information-between-jobs */
const LOST =
  '. If it is the output of another job: one that holds a secret, such as the name of the registry, arrives empty';

/** What `run`, `plan` and `rollback` need, with the rules between inputs. null: something is missing or wrong, and reported. */
export const releaseSpec = (reading: Reading, parts: Parts, command: Spec['command']): Spec | null => {
  const { splitBy, images: given, steps, metrics: written, store, ...rest } = parts;
  const isFile = command !== 'rollback' && reading.given('manifest') !== null;
  if (command !== 'rollback' && !isFile) requireInput(reading, 'image', LOST);
  const images =
    command === 'rollback'
      ? noVersion(under('conflicting-inputs', reading))
      : isFile && reading.given('image') === null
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
  // Pods that are read themselves are told apart anyway.
  if (sources.scrape === null && parts.judgement.mode !== 'dry-run') reportSameCounts(reading, metrics ?? []);
  if (reading.follows !== true) reportBetween(under('conflicting-inputs', reading), parts);
  reportPair(under('conflicting-inputs', reading), deployment, parts.canaryDeployment);
  reportInPlace(under('conflicting-inputs', reading), parts);
  const own = {
    ...ownRoute(under('conflicting-inputs', reading), parts, command, deployment),
    ...readFollowed(reading, manifest),
  };
  if (images === null || deployment === null || steps === null || metrics === null) return null;
  if (isFile && manifest === null) return null;
  return { command, images, deployment, namespace, steps, metrics, sources, ...rest, manifest, ...own };
};

/** One that the whole file is written for may stand in it; one given for this job is a misunderstanding. */
const noVersion = (reading: Reading): readonly ImageChange[] => {
  for (const [name, what] of [
    ['image', 'image'],
    ['manifest', 'file'],
  ] as const) {
    const given = reading.given(name);
    if (given?.source === 'input')
      reading.report(
        given.tree.place,
        `not with \`rollback\`, which brings back what stable ran before; leave \`${name}\` out, or use \`run\` to release this ${what}`,
      );
    if (given?.source === 'file')
      reading.warn(
        'rollback-ignores-version',
        `\`rollback\` does not use the \`${name}\` of the config file: it brings back what stable ran before`,
      );
  }
  return [];
};

/** `*` is not for what works on one Deployment. */
export const namespaceOf = (reading: Reading): string | null => {
  const given = reading.given('namespace')?.tree;
  if (given?.kind !== 'scalar' || given.text.trim() !== '*') return nameOf(reading, 'namespace', 'label');
  reading.report(
    given.place,
    '`*` stands for all namespaces, only with `status` and `sweep`; name the one of the Deployment',
  );
  return null;
};

const warnOfNoMetrics = (reading: Reading): void => {
  if (reading.given('metrics') === null && !reading.unread('metrics'))
    reading.warn('metrics-not-configured', NO_METRICS_WARNING.message);
};

/** What is asked of the judgement must have something to work on. */
const reportUnusedAnalysis = (reading: Reading, { metrics, judgement }: Parts): void => {
  if (metrics === null || (reading.given('metrics') === null && reading.unread('metrics'))) return;
  const evidence = metrics.filter(({ kind }) => kind !== 'measured');
  const place = reading.given('require-evidence')?.tree.place;
  if (judgement.requireEvidence !== null && place !== undefined && evidence.every(({ dryRun }) => dryRun)) {
    const found = evidence.length === 0 ? 'there is none' : 'all of them have `dry-run: true`';
    reading.report(
      place,
      `evidence comes from metrics with \`requests\` and \`failures\`, \`histogram\` or \`preset\`, and ${found}`,
    );
  }
  if (judgement.mode === 'dry-run' && metrics.length > 0)
    reading.warn(
      'analysis-dry-run',
      '`mode: dry-run`: metrics are judged and reported, but none of them rolls the canary back',
    );
};

/**
 * Counts are compared with stable's: where both are the same numbers and nothing else judges, any version would pass. A ceiling
 * too counts only where stable is below it.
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
    `nothing would notice a bad version: metric ${quote(first.name)} compares the same counts with themselves; select by \`{{pods}}\`, or take \`preset: auto\``,
  );
};

const reportBetween = (reading: Reading, { steps, metrics, splitBy, timeoutMs, conduct }: Parts): void => {
  if (steps === null) return;
  reportTooLong(steps, timeoutMs, reading);
  warnOfRare(metrics ?? [], Math.min(...steps.map((step) => step.intervalMs)), reading.warn);
  warnOfTolerance(metrics ?? [], Math.max(...steps.map((step) => step.intervalMs)), reading.warn);
  warnOfLateApproval(steps, conduct.approval.timeoutMs, timeoutMs, reading.warn);
  const place = reading.given('until')?.tree.place ?? atInput('until');
  if (conduct.until !== null) reportUnreachable(conduct.until, steps, splitBy, { place, report: reading.report });
};
