import { readAuditEvents, selectWriteEvents } from '../harness/audit.ts';
import { expectClusterRestored, expectRunStatus, openCase, runActionWatchingWeights } from '../harness/case.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath } from '../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import { computeSampleMedian, formatMedianAndRange } from '../harness/statistics.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { listLostRequestsSince, type UserResponse } from '../harness/traffic.ts';

/** The limit is twice the 1 s target, because other processes may share the machine. */
const MAX_ROLLBACK_LATENCY_MS = 2000;

interface RollbackMeasurement {
  /** The time from the verdict until the API server received the write that returns traffic to stable. */
  readonly rollbackWriteMs: number;
  /** The time from the verdict until the last request that reached the canary was sent. */
  readonly lastCanaryRequestMs: number;
  /** The number of requests that the canary failed. */
  readonly failedCanaryRequests: number;
}

/** Reads a time from the report as epoch ms. The report may hold a date string or a number. */
const readTimestamp = (document: unknown, key: string): number => {
  const number = getNumberAtPath(document, key);
  return Number.isNaN(number) ? Date.parse(getStringAtPath(document, key)) : number;
};

const findLastRequestTime = (answers: readonly UserResponse[], version: string): number =>
  answers.reduce((latest, answer) => (answer.version === version ? Math.max(latest, answer.sentAt) : latest), 0);

/**
 * Returns when the API server received the first successful HTTPRoute write after `since`. After a failed verdict, that
 * write is the rollback.
 */
const findRollbackWriteTime = ({ stack }: SuiteContext, user: string, since: number): number =>
  selectWriteEvents(readAuditEvents(stack.auditLog, user)).find(
    ({ resource, at, status }) => resource === 'httproutes' && at >= since && status < 300,
  )?.at ?? Number.NaN;

const runBadRelease = async (context: SuiteContext, namespace: string): Promise<RollbackMeasurement> => {
  const { claims } = context;
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
    buildHttpService(namespace, 'checkout'),
    route,
  ];

  const testCase = await openCase(context, { namespace, objects, rps: context.full ? 200 : 50 });
  const inputs = {
    ...buildShortReleaseInputs(testCase.shop, buildImageRef('checkout', '2.0-bad20'), 'checkout'),
    interval: '30s',
    drain: '10s',
  };
  const { run, held } = await runActionWatchingWeights(context, testCase.shop, inputs, route, 'checkout-canary');
  const report = await testCase.traffic.end();

  expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
  claims.claim(
    // Both count the failures, and the first scrape that shows enough of them decides.
    "the failed-metric output names the listed metric or the router's",
    ['errors', 'traefik: failures'].includes(run.outputs['failed-metric'] ?? ''),
    run.outputs['failed-metric'],
  );
  claims.claim('the final-weight output is 0', run.outputs['final-weight'] === '0', run.outputs['final-weight']);
  const stableFailures = listLostRequestsSince(testCase.traffic.answers, run.startedAt, '2.0-bad20');
  const hasOnlyCanaryFailed = stableFailures.length === 0 && report.notSent === 0;
  claims.claim('only the canary failed requests', hasOnlyCanaryFailed, { ...report.versions, ...report.errorCodes });
  const failedCanaryRequests = report.versions['2.0-bad20']?.non2xx ?? 0;
  const reportedFailures = getNumberAtPath(run.result, 'harm', 'canaryFailures');
  // The counts must match exactly. A pod counts each request once, when it responds, and Prometheus scrapes it several
  // times before it is deleted.
  claims.claim(
    "the report's count of failed canary requests equals the count that clients saw",
    reportedFailures > 0 && reportedFailures === failedCanaryRequests,
    `${reportedFailures} reported, ${failedCanaryRequests} seen by clients`,
  );
  await expectClusterRestored(context, testCase, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);

  const verdictAt = readTimestamp(getArrayAtPath(run.result, 'steps').at(-1), 'endedAt');
  const rollbackWriteAt = findRollbackWriteTime(context, testCase.shop.user, verdictAt);
  const lastCanaryRequestAt = findLastRequestTime(testCase.traffic.answers, '2.0-bad20');
  const returnedAt = held.findLast(({ weight }) => weight > 0)?.to ?? 0;
  claims.note('time from weight 0 to the last canary request', `${Math.round(lastCanaryRequestAt - returnedAt)} ms`);
  const measurement = {
    rollbackWriteMs: Math.round(rollbackWriteAt - verdictAt),
    lastCanaryRequestMs: Math.round(lastCanaryRequestAt - verdictAt),
    failedCanaryRequests,
  };
  claims.figure({ kind: 'requests', sent: report.sent, lost: stableFailures.length + report.notSent });
  claims.figure({ kind: 'latency', description: 'verdict to rollback write', ms: measurement.rollbackWriteMs });
  claims.figure({
    kind: 'latency',
    description: 'verdict to last canary request',
    ms: measurement.lastCanaryRequestMs,
  });
  return measurement;
};

export const badSuite: E2eSuite = {
  name: 'bad',
  title: 'a release that fails one request in five is rolled back within seconds',
  runsAlone: 'full',
  run: async (context) => {
    const measurements: RollbackMeasurement[] = [];
    for (let attempt = 1; attempt <= (context.full ? 20 : 1); attempt += 1)
      measurements.push(await runBadRelease(context, `bad-${attempt}`));

    const { claims, full } = context;
    claims.note(
      'failed canary requests in each release',
      measurements.map(({ failedCanaryRequests }) => failedCanaryRequests).join(', '),
    );
    const rollbackLatencies = measurements.map(({ rollbackWriteMs }) => rollbackWriteMs);
    const trafficLatencies = measurements.map(({ lastCanaryRequestMs }) => lastCanaryRequestMs);
    claims.note("time from the verdict to the rollback's route write", formatMedianAndRange(rollbackLatencies, 'ms'));
    claims.note('time from the verdict to the last canary request', formatMedianAndRange(trafficLatencies, 'ms'));
    if (!full) return; // The short form has a single sample, which is too few for a median.
    claims.claim(
      `the median time from the verdict to the rollback's route write is at most ${MAX_ROLLBACK_LATENCY_MS} ms`,
      computeSampleMedian(rollbackLatencies) <= MAX_ROLLBACK_LATENCY_MS,
      formatMedianAndRange(rollbackLatencies, 'ms'),
    );
    claims.claim(
      `the median time from the verdict to the last canary request is at most ${MAX_ROLLBACK_LATENCY_MS} ms`,
      computeSampleMedian(trafficLatencies) <= MAX_ROLLBACK_LATENCY_MS,
      formatMedianAndRange(trafficLatencies, 'ms'),
    );
  },
};
