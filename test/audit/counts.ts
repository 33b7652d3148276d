// Checks that each figure agrees with the requests that were really sent, and that one quantity has one value.
//
// Metrics are scraped at intervals, so a figure may miss the requests at either end of its time range, or include their
// neighbours. It may not miss any in between, unless it says that it is a lower bound.
import {
  type ClaimedMetric,
  type ClaimedRelease,
  type ClaimedStep,
  getReleaseStart,
  listClaimedReleases,
  parseCount,
  type Role,
  readClaimedResult,
} from './claims.ts';
import {
  findLastCleanStart,
  findPodDeploymentName,
  getCanaryName,
  isControlPod,
  listWorkloadImages,
} from './cluster-state.ts';
import type { RecordedRequest, RecordedRun, WorldRecord } from './record.ts';
import { findWeightPeriod } from './route-weights.ts';
import { checkStepTable, readStepTable, selectDeploymentReport } from './step-table.ts';

type RequestsByRole = Readonly<Record<Role, readonly RecordedRequest[]>>;

/** The product's last query may come this much before the end of a period. */
const POLL_MS = 1_000;

const ROLES: readonly Role[] = ['canary', 'stable'];

/** The percentage points by which an observed share may differ from every share that clients saw. */
const SHARE_TOLERANCE = 2;

/** The share among fewer requests than this is mostly chance. */
const MIN_REQUESTS_FOR_SHARE = 25;

const getEdgeMs = ({ scrapeIntervalMs, lagMs }: WorldRecord): number => 2 * scrapeIntervalMs + lagMs + POLL_MS;

const hasFailed = ({ code }: RecordedRequest): boolean => code >= 500 || code <= 0;
/** A pod counts a request when it responds, so its metrics never have one that hangs. */
const isAnswered = ({ code }: RecordedRequest): boolean => code > 0;
const isFromUser = ({ isSynthetic }: RecordedRequest): boolean => isSynthetic !== true;

const selectBetween = (requests: readonly RecordedRequest[], from: number, to: number): readonly RecordedRequest[] =>
  requests.filter(({ at }) => at >= from && at <= to);

/** Returns null if the record cannot tell the canary's requests from stable's. */
const splitRequestsByRole = (record: WorldRecord, { rollout }: ClaimedRelease): RequestsByRole | null => {
  const names = { canary: getCanaryName(record, rollout.deployment), stable: rollout.deployment };
  const deploymentsByPod = new Map<string | null, string | undefined>();
  // A control's requests belong to neither version's figures.
  for (const { object } of record.objects)
    if (object.kind === 'Pod' && object.metadata.namespace === rollout.namespace && !isControlPod(object))
      deploymentsByPod.set(object.metadata.name, findPodDeploymentName(object));
  const selectRole = (role: Role): readonly RecordedRequest[] =>
    record.requests.filter(({ pod }) => deploymentsByPod.get(pod) === names[role]).sort((a, b) => a.at - b.at);
  const requests = { canary: selectRole('canary'), stable: selectRole('stable') };
  const hasCanary = [...deploymentsByPod.values()].includes(names.canary);
  return hasCanary && requests.stable.length > 0 ? requests : null;
};

/** Returns when stable got the new images, which ends the canary's analysis. */
const findPromotionTime = (record: WorldRecord, { rollout }: ClaimedRelease, start: number): number =>
  record.objects.find(
    ({ at, object }) =>
      at > start &&
      object.kind === 'Deployment' &&
      object.metadata.name === rollout.deployment &&
      rollout.toImages.every((image) => listWorkloadImages(object).includes(image)),
  )?.at ?? Number.POSITIVE_INFINITY;

const checkHarm = (record: WorldRecord, run: RecordedRun, release: ClaimedRelease, { canary }: RequestsByRole) => {
  const { canaryRequests, canaryFailures, isLowerBound } = release.harm;
  if (canaryRequests === null) return [];
  const start = getReleaseStart(run, release.rollout);
  const sent = selectBetween(canary, start, run.endedAt);
  // A step at weight 0 may get mirrored requests, which a pod cannot tell from those of users.
  const firstStep = release.steps.find(({ weight }) => weight > 0);
  const users = selectBetween(
    sent,
    release.steps.length === 0 ? start : Date.parse(firstStep?.startedAt ?? ''),
    run.endedAt,
  ).filter((request) => isFromUser(request) && isAnswered(request));
  const end = Math.min(users.at(-1)?.at ?? 0, findPromotionTime(record, release, start));
  const certain = isLowerBound
    ? []
    : selectBetween(users, (users[0]?.at ?? 0) + getEdgeMs(record), end - getEdgeMs(record));
  const faults: string[] = [];
  const compare = (noun: string, claimed: number, least: number, most: number): void => {
    if (claimed < least || (claimed > most && !record.mayCountAtProxy))
      faults.push(`the impact is ${claimed} ${noun}, but the canary had between ${least} and ${most}`);
  };
  compare('requests', canaryRequests, certain.length, sent.length);
  if (canaryFailures === null) return faults;
  // Redirects and client errors count as failures if they caused the rollback.
  compare(
    'failures',
    canaryFailures,
    certain.filter(hasFailed).length,
    sent.filter(({ code }) => code >= 300 || code <= 0).length,
  );
  return faults;
};

/** Returns the fewest and the most matches among any `size` requests in a row. */
const findMatchRange = (matches: readonly boolean[], size: number): readonly [least: number, most: number] => {
  let [count, least, most] = [0, Number.POSITIVE_INFINITY, 0];
  for (let index = 0; index < matches.length; index += 1) {
    if (matches[index]) count += 1;
    if (index >= size && matches[index - size]) count -= 1;
    if (index < Math.min(size, matches.length) - 1) continue;
    least = Math.min(least, count);
    most = Math.max(most, count);
  }
  return [Math.min(least, most), most];
};

type RequestTest = (request: RecordedRequest) => boolean;

/** Returns the test for the requests that a metric counts as failures, or null if that is unknown. */
const findFailureTest = (name: string, text: string): RequestTest | null => {
  if (!/latency|slow|duration/i.test(name)) return hasFailed;
  const [, amount, unit] = /(?:slower than|>) ([\d.]+) (ms|s)\b/.exec(text) ?? [];
  return amount === undefined ? null : ({ latencyMs }) => latencyMs > Number(amount) * (unit === 's' ? 1_000 : 1);
};

/** Checks that some of the sent requests in a row had about this many failures. */
const checkFraction = (
  claim: string,
  failures: number,
  requests: number,
  sent: readonly RecordedRequest[] | undefined,
  isFailure: RequestTest | null,
  isLowerBound: boolean,
): string[] => {
  const text = `${claim} is ${failures}/${requests}`;
  if (failures > requests) return [text];
  if (sent === undefined) return [];
  if (requests > sent.length) return [`${text}, but it got at most ${sent.length} requests`];
  if (isFailure === null || requests === 0) return [];
  // Whether a metric counts probes and generated load depends on its query.
  const users = sent.filter(isFromUser);
  const counts = [sent, users, users.filter(isAnswered)].flatMap((some) =>
    findMatchRange(some.map(isFailure), requests),
  );
  const [least, most] = [Math.min(...counts), Math.max(...counts)];
  // Each pod is scraped at another time, so the counted requests are not exactly consecutive.
  const tolerance = 2 + 2 * Math.sqrt(most);
  return (failures < least - tolerance && !isLowerBound) || failures > most + tolerance
    ? [`${text}, but any ${requests} requests in a row had between ${least} and ${most}`]
    : [];
};

/** Matches both versions' rates at the start of a metric's explanation. The last group is the period, if it names one. */
const EXPLAINED_RATES =
  /^canary \S+ \(([\d,]+)\/([\d,]+)\), stable \S+ \(([\d,]+)\/([\d,]+)\)(?: slower than [\d.]+ ?\w*)?( [^.]+)?/;

/** Finds the title of a metric's share of slow requests. Each source and each Deployment has its own latency bound. */
const findLatencyColumn = ({ summary }: RecordedRun, deployment: string, metric: string): string => {
  const titles: string[] =
    selectDeploymentReport(summary, deployment).match(/latency(?: \([^)]+\))? > [\d.]+ m?s/gi) ?? [];
  const source = `(${metric.split(':')[0]})`;
  return titles.find((title) => title.includes(source)) ?? titles.find((title) => !title.includes('(')) ?? '';
};

/** A preset's quantile is interpolated only in a bucket whose ends are at most this far apart. */
const MAX_BUCKET_RATIO = 2.6;

/** A preset's latency in the step table is not in `result`, so it is compared with the step's requests. */
const checkPrintedLatency = (run: RecordedRun, deployment: string, index: number, sent: RequestsByRole): string[] => {
  const column = readStepTable(run.summary, deployment).find(({ title }) =>
    /^Latency( \(.+\))?( p99|, mean)$/.test(title),
  );
  return ROLES.flatMap((role) => {
    const figure = column?.steps[index]?.[role] ?? '';
    const ms = parseCount(/^([\d.,]+) ms$/.exec(figure)?.[1]);
    if (ms === 0 || sent[role].length === 0) return [];
    const isPossible =
      sent[role].some(({ latencyMs }) => latencyMs >= ms / MAX_BUCKET_RATIO) &&
      sent[role].some(({ latencyMs }) => latencyMs <= ms * MAX_BUCKET_RATIO);
    return isPossible
      ? []
      : [`in step ${index + 1}, the latency of ${role} is ${figure}, which is far from all of its requests`];
  });
};

const checkStepMetric = (
  run: RecordedRun,
  column: string,
  step: ClaimedStep,
  metric: ClaimedMetric,
  sent: Readonly<Record<'inStep' | 'soFar', RequestsByRole>> | null,
): string[] => {
  const { name, requests, failures, explanation } = metric;
  if (requests === null || failures === null) return [];
  const claim = `at ${step.weight}%, ${name} of`;
  const isLowerBound = (role: Role): boolean => role === 'canary' && explanation.includes('its rate is a lower bound');
  const faults = ROLES.flatMap((role) =>
    checkFraction(
      `${claim} ${role}`,
      failures[role],
      requests[role],
      sent?.inStep[role],
      findFailureTest(name, column),
      isLowerBound(role),
    ),
  );
  const [text, ...groups] = EXPLAINED_RATES.exec(explanation) ?? [];
  // Without requests of its own, stable is shown with those from before the rollout.
  if (text === undefined || requests.stable === 0) return faults;
  // A latency is tested at several bounds. The table shows one, and the verdict the most telling.
  const [, bound] = /slower than (\S+ m?s)/.exec(text) ?? [];
  const hasSameBound = bound === undefined || column.endsWith(`> ${bound}`);
  const [, sickPod] = /Stable's pod (\S+) .*compared with the other pods/.exec(run.summary) ?? [];
  for (const [index, role] of ROLES.entries()) {
    const [part, whole] = [parseCount(groups[2 * index]), parseCount(groups[2 * index + 1])];
    const checkAgainst = (candidates: RequestsByRole[Role] | undefined): string[] =>
      checkFraction(
        `${claim} ${role} in its verdict`,
        part,
        whole,
        candidates,
        findFailureTest(name, text),
        isLowerBound(role),
      );
    // A verdict may leave out the pod that the report calls sick.
    const mayOmitPod = role === 'stable' && sickPod !== undefined;
    if (mayOmitPod && checkAgainst(sent?.soFar[role].filter(({ pod }) => pod !== sickPod)).length === 0) continue;
    faults.push(...checkAgainst(sent?.soFar[role]));
    if (groups[4] === undefined && ((hasSameBound && part !== failures[role]) || whole !== requests[role]))
      faults.push(
        `${claim} ${role} is ${part}/${whole} in its verdict, and ${failures[role]}/${requests[role]} in the table`,
      );
  }
  return faults;
};

const checkObservedShare = ({ weight, observedShare, metrics }: ClaimedStep, sent: RequestsByRole): string[] => {
  const counted = metrics.find(({ requests }) => requests !== null)?.requests;
  if (observedShare === null || counted == null) return [];
  const canary = new Set(sent.canary);
  const users = [...sent.canary, ...sent.stable].filter(isFromUser).sort((a, b) => a.at - b.at);
  // The product may measure the share over a part of the step.
  const size = Math.floor(Math.min(users.length, counted.canary + counted.stable) / 4);
  if (size < MIN_REQUESTS_FOR_SHARE) return [];
  const shares = [users, users.filter(isAnswered)]
    .flatMap((some) =>
      findMatchRange(
        some.map((request) => canary.has(request)),
        size,
      ),
    )
    .map((count) => (100 * count) / size);
  const [least, most] = [Math.min(...shares), Math.max(...shares)];
  if (observedShare >= least - SHARE_TOLERANCE && observedShare <= most + SHARE_TOLERANCE) return [];
  const range = `between ${least.toFixed(1)}% and ${most.toFixed(1)}%`;
  return [`at ${weight}%, the observed share is ${observedShare}%, but clients saw ${range}`];
};

const checkStep = (
  record: WorldRecord,
  run: RecordedRun,
  deployment: string,
  [index, step]: readonly [number, ClaimedStep],
  requests: RequestsByRole,
): string[] => {
  const [from, to] = [Date.parse(step.startedAt), step.endedAt === null ? run.endedAt : Date.parse(step.endedAt)];
  const select = (start: number, end: number): RequestsByRole => ({
    canary: selectBetween(requests.canary, start, end),
    stable: selectBetween(requests.stable, start, end),
  });
  const sent = record.mayCountAtProxy
    ? null
    : { inStep: select(from - getEdgeMs(record), to + record.lagMs), soFar: select(0, to + record.lagMs) };
  // The requests from before the weight was in effect would make any lower share look right.
  const period = findWeightPeriod(record, deployment, step.weight, from, to + record.lagMs);
  const [start, end] = period ?? [from + record.lagMs, to];
  // The share is that of the time for which the weight was confirmed, which can be a small part of a short step.
  const confirmation = run.log.find(
    ({ at, text }) => at >= from && at <= to && text.includes(`Canary weight is ${step.weight}%`),
  );
  const firstAt = Math.max(selectBetween(requests.canary, start, end)[0]?.at ?? start, confirmation?.at ?? start);
  // A router that applies the weight late lowers the share, so a fault says how late it was.
  const timing = `first canary request after ${firstAt - (confirmation?.at ?? start)} ms, step ended ${to - firstAt} ms later`;
  return [
    ...step.metrics.flatMap((metric) =>
      checkStepMetric(run, findLatencyColumn(run, deployment, metric.name), step, metric, sent),
    ),
    ...(sent === null ? [] : checkPrintedLatency(run, deployment, index, sent.inStep)),
    ...checkObservedShare(step, select(firstAt, end)).map((fault) => `${fault} (${timing})`),
  ];
};

/** A rate such as `2.7% (4/150)` must be its own fraction, to the digits that it shows. */
const checkPrintedRates = ({ unmaskedText }: RecordedRun): string[] =>
  [...unmaskedText.matchAll(/(?<![<>\d.])(\d+(?:\.(\d+))?)%\s\(([\d,]+)\/([\d,]+)\)/g)].flatMap(
    ([text, percent, decimals = '', part, whole]) => {
      const exact = (100 * parseCount(part)) / parseCount(whole);
      return exact > 100 || Math.abs(exact - Number(percent)) > 10 ** -decimals.length
        ? [`"${text}" is no true rate`]
        : [];
    },
  );

const checkPrintedImpact = (run: RecordedRun): string[] => {
  const harm = readClaimedResult(run)?.harm;
  const [text, failures, atLeast, requests] =
    /\*\*Impact\*\*: \**(?:At least )?([\d,]+) user requests? failed\** out of (at least )?([\d,]+)/.exec(
      run.summary,
    ) ?? [];
  if (text === undefined || harm === undefined || listClaimedReleases(run).length !== 1) return [];
  const agrees =
    parseCount(failures) === harm.canaryFailures &&
    parseCount(requests) === harm.canaryRequests &&
    (atLeast !== undefined) === (harm.isLowerBound === true);
  return agrees ? [] : [`the report says "${text}", but \`result\` has ${JSON.stringify(harm)}`];
};

const listSweptReleases = (record: WorldRecord, run: RecordedRun): readonly ClaimedRelease[] =>
  (readClaimedResult(run)?.rollouts ?? []).flatMap(({ harm, ...rollout }) => {
    const start = harm === undefined ? null : findLastCleanStart(record, run);
    if (harm === undefined || start === null) return [];
    return [{ status: 'accepted', rollout: { ...rollout, startedAt: new Date(start).toISOString() }, steps: [], harm }];
  });

export const checkCounts = (record: WorldRecord, run: RecordedRun): readonly string[] => {
  const faults = [...checkPrintedRates(run), ...checkPrintedImpact(run)];
  for (const release of [...listClaimedReleases(run), ...listSweptReleases(record, run)]) {
    const requests = release.rollout.engine === undefined ? splitRequestsByRole(record, release) : null;
    if (requests === null) continue;
    faults.push(...checkHarm(record, run, release, requests), ...checkStepTable(run.summary, release));
    for (const step of release.steps.entries())
      faults.push(...checkStep(record, run, release.rollout.deployment, step, requests));
  }
  return faults;
};
