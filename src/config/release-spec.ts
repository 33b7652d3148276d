import { atInput } from '../findings/position.ts';
import type { ImageChange, Spec } from '../rollout/model/spec.ts';
import { belowWeb } from './endpoints/web.ts';
import { warnOfRare, warnOfTolerance } from './metrics/metrics.ts';
import { withNameChecks } from './metrics/query-checks.ts';
import { selectsByVersion } from './metrics/syntax.ts';
import type { Parts } from './parts.ts';
import { readSources, reportWithoutSource } from './providers/providers.ts';
import { ownRoute, reportInPlace, reportPair } from './release/conflicts.ts';
import { NO_METRICS_WARNING, readFollowed } from './release/followed.ts';
import { deploymentsHint, onlyDeployment, readManifest } from './release/manifest.ts';
import { reportUnreachable, warnOfLateApproval } from './release/policy.ts';
import { reportTooLong } from './release/steps.ts';
import { nameOf, type Reading, requireInput } from './text/fields.ts';
import { under } from './text/tree.ts';
import { quote } from './text/words.ts';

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
