import { setTimeout as sleep } from 'node:timers/promises';
import { type ActionInputs, type ActionRun, startAction } from '../harness/action.ts';
import { type E2eCase, expectRunStatus, openCase } from '../harness/case.ts';
import { simulateIncident } from '../harness/incident.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { createSemaphore, type Semaphore } from '../harness/semaphore.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import { computeSampleMedian } from '../harness/statistics.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { formatAlignedTable } from '../harness/table.ts';
import type { UserResponse } from '../harness/traffic.ts';
import { watchWeights } from '../harness/weight-watch.ts';

const APP = 'checkout';
const RPS = 200;
/** Both versions fail this share of requests, because most apps have some errors. */
const BASELINE_ERROR_RATE = '0.005';
const INCIDENT = { factor: 8, ms: 30_000 } as const;
/** The incident begins at this canary weight, when both versions have traffic. */
const INCIDENT_START_WEIGHT = 0.1;
/** Two cores can run this many releases under load at a time. */
const MAX_CONCURRENT_RELEASES = 4;
/**
 * Releases whose harm is quoted run one at a time. Traefik restarts its round robin whenever any route changes, which
 * keeps requests away from canaries.
 */
const HARM_MEASUREMENT_CONCURRENCY = 1;
/**
 * One good release in 200 is rolled back by chance, as designed (docs/concepts/canary-analysis.md). So a case that
 * asserts a promotion always uses this seed for its pods and traffic. Of 12,000 releases simulated with this seed and
 * varying timings, one was rolled back.
 */
const PROMOTION_SEED = '452';
/**
 * In the full form, stable serves traffic this long before the release, because the analysis learns its failure pattern
 * from its history.
 */
const WARM_UP_MS = 30_000;

const METRICS = `
- name: errors
  requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
`;

interface AnalysisCase {
  readonly name: string;
  readonly description: string;
  readonly version: string;
  readonly incident: boolean;
  /** The expected status, or null if chance may decide it. */
  readonly verdict: 'promoted' | 'rolled-back' | null;
  readonly short: boolean;
}

const ANALYSIS_CASES: readonly AnalysisCase[] = [
  {
    name: 'worst',
    description: 'fails an extra 50% of requests',
    version: '2.0-bad50',
    incident: false,
    verdict: 'rolled-back',
    short: true,
  },
  {
    name: 'bad',
    description: 'fails an extra 5% of requests',
    version: '2.0-bad5',
    incident: false,
    verdict: 'rolled-back',
    short: true,
  },
  {
    name: 'worse',
    description: 'fails an extra 1% of requests',
    version: '2.0-bad1',
    incident: false,
    verdict: null,
    short: false,
  },
  {
    name: 'good',
    description: 'as good as stable',
    version: '2.0',
    incident: false,
    verdict: 'promoted',
    short: false,
  },
  {
    name: 'incident',
    description: 'as good as stable; both error rates rise 8x for 30 s',
    version: '2.0',
    incident: true,
    verdict: 'promoted',
    short: true,
  },
];

interface AnalysisOutcome {
  readonly release: AnalysisCase;
  readonly status: string;
  /** Requests that failed on the canary, counted at the client. */
  readonly failedCanaryRequests: number;
  /** The time from the first request that the canary answered to the last. */
  readonly exposedMs: number;
}

const buildAnalysisInputs = ({ full }: SuiteContext, { shop }: E2eCase, { version }: AnalysisCase): ActionInputs => ({
  ...buildShortReleaseInputs(shop, buildImageRef(APP, version), APP),
  metrics: METRICS,
  weights: '5, 10, 20, 50, 80',
  interval: full ? '10s' : '8s',
});

const buildCheckoutRoute = (namespace: string) =>
  buildAppHttpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);

const buildShopWithBaselineErrors = (namespace: string, seed: string) => [
  buildAppDeployment({
    namespace,
    name: APP,
    version: '1.0',
    podAnnotations: { 'farm/error-rate': BASELINE_ERROR_RATE, 'farm/seed': seed },
  }),
  buildHttpService(namespace, APP),
  buildCheckoutRoute(namespace),
];

/** Runs the release. If the case has an incident, it hits both versions once the canary's weight reaches 10%. */
const runReleaseWithOptionalIncident = async (
  context: SuiteContext,
  opened: E2eCase,
  release: AnalysisCase,
): Promise<ActionRun> => {
  const { namespace } = opened.shop;
  const action = startAction(buildAnalysisInputs(context, opened, release), context.github.url);
  if (!release.incident) return action.done;
  const weights = await watchWeights(context.kube, buildCheckoutRoute(namespace), `${APP}-canary`);
  let isOver = false;
  const ended = action.done.finally(() => {
    isOver = true;
  });
  const hasUsers = (): boolean => weights.held().some(({ weight }) => weight >= INCIDENT_START_WEIGHT);
  while (!isOver && !hasUsers()) await sleep(50);
  weights.stop();
  context.claims.claim('the incident starts while both versions have traffic', !isOver, namespace);
  await Promise.all([simulateIncident(namespace, INCIDENT.factor, INCIDENT.ms), ended]);
  return ended;
};

const measureCanaryHarm = (
  answers: readonly UserResponse[],
  version: string,
): Pick<AnalysisOutcome, 'failedCanaryRequests' | 'exposedMs'> => {
  const canaryResponses = answers.filter((answer) => answer.version === version);
  const sentAt = canaryResponses.map((answer) => answer.sentAt);
  const exposedMs = canaryResponses.length === 0 ? 0 : Math.round(Math.max(...sentAt) - Math.min(...sentAt));
  return { failedCanaryRequests: canaryResponses.filter(({ code }) => code >= 500).length, exposedMs };
};

/** The app's own failures are 500s. A request with any other code but 200 was lost before it reached the app. */
const listRequestsLostInTransit = (answers: readonly UserResponse[]): readonly UserResponse[] =>
  answers.filter(({ code }) => code !== 200 && code !== 500);

const runAnalysisCase = async (
  context: SuiteContext,
  release: AnalysisCase,
  attempt: number,
  releaseSlots: Semaphore,
): Promise<AnalysisOutcome> => {
  const { claims } = context;
  const namespace = `judged-${release.name}-${attempt}`;
  const seed = release.verdict === 'promoted' ? PROMOTION_SEED : context.seed;
  const opened = await openCase(
    { ...context, seed },
    { namespace, objects: buildShopWithBaselineErrors(namespace, seed), rps: RPS },
  );
  if (context.full) await sleep(WARM_UP_MS);
  const freeSlot = await releaseSlots.enter();
  const run = await runReleaseWithOptionalIncident(context, opened, release).finally(freeSlot);
  const { sent, notSent } = await opened.traffic.end();

  const status = run.outputs['status'] ?? '';
  if (release.verdict === 'promoted') expectRunStatus(context, run, 'promoted', 'completed', 0);
  else if (release.verdict === 'rolled-back') expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const { answers } = opened.traffic;
  const lost = listRequestsLostInTransit(answers);
  claims.figure({ kind: 'requests', sent, lost: lost.length + notSent });
  claims.claim("no request fails except with the app's own 500s", lost.length + notSent === 0, lost.slice(0, 3));
  const harm = measureCanaryHarm(answers, release.version);
  if (status === 'rolled-back') {
    claims.figure({ kind: 'latency', description: 'first to last canary request', ms: harm.exposedMs });
    claims.note(
      `${release.description} (${attempt})`,
      `${harm.failedCanaryRequests} failed requests in ${harm.exposedMs} ms: ${run.outputs['reason']}`,
    );
  }
  return { release, status, ...harm };
};

const formatValueCounts = (values: readonly string[]): string =>
  [...new Set(values)]
    .map((value) => `${values.filter((candidate) => candidate === value).length} ${value}`)
    .join(', ');

const formatMedianAndRange = (values: readonly number[], unit: string): string =>
  values.length === 0 ? '' : `${computeSampleMedian(values)}${unit} (${Math.min(...values)} to ${Math.max(...values)})`;

const TABLE_HEADER = [
  'new version',
  'verdicts',
  'failed canary requests, median',
  'time from first to last canary request, median',
];

const formatAnalysisRow = (release: AnalysisCase, outcomes: readonly AnalysisOutcome[]): readonly string[] => {
  const releaseOutcomes = outcomes.filter((outcome) => outcome.release === release);
  const rollbacks = releaseOutcomes.filter(({ status }) => status === 'rolled-back');
  return [
    release.description,
    formatValueCounts(releaseOutcomes.map(({ status }) => status)),
    formatMedianAndRange(
      rollbacks.map(({ failedCanaryRequests }) => failedCanaryRequests),
      '',
    ),
    formatMedianAndRange(
      rollbacks.map(({ exposedMs }) => Math.round(exposedMs / 100) / 10),
      ' s',
    ),
  ];
};

/**
 * Runs each release once per attempt, `concurrency` at a time. The next release's traffic is already running while it
 * waits.
 */
const runAnalysisCases = (
  context: SuiteContext,
  releases: readonly AnalysisCase[],
  attempts: readonly number[],
  concurrency: number,
): Promise<readonly AnalysisOutcome[]> => {
  const releaseSlots = createSemaphore(concurrency);
  const shopSlots = createSemaphore(concurrency + 1);
  const runWhenAdmitted = async (release: AnalysisCase, attempt: number): Promise<AnalysisOutcome> => {
    const freeSlot = await shopSlots.enter();
    return runAnalysisCase(context, release, attempt, releaseSlots).finally(freeSlot);
  };
  return Promise.all(attempts.flatMap((attempt) => releases.map((release) => runWhenAdmitted(release, attempt))));
};

export const analysisSuite: E2eSuite = {
  name: 'analysis',
  title: 'canary analysis rolls back bad releases early, and promotes good ones even during an incident',
  runsAlone: 'full',
  releases: 4,
  run: async (context) => {
    const releases = ANALYSIS_CASES.filter(({ short }) => context.full || short);
    const attempts = context.full ? [1, 2, 3, 4, 5] : [1];
    const good = releases.filter(({ verdict }) => verdict === 'promoted');
    const bad = releases.filter(({ verdict }) => verdict !== 'promoted');
    const outcomes = context.full
      ? [
          ...(await runAnalysisCases(context, bad, attempts, HARM_MEASUREMENT_CONCURRENCY)),
          ...(await runAnalysisCases(context, good, attempts, MAX_CONCURRENT_RELEASES)),
        ]
      : await runAnalysisCases(context, releases, attempts, MAX_CONCURRENT_RELEASES);
    const rows = releases.map((release) => formatAnalysisRow(release, outcomes));
    context.claims.print(
      `\n${RPS} requests/s, and a baseline error rate of 0.5% in both versions\n${formatAlignedTable([TABLE_HEADER, ...rows])}\n`,
    );
  },
};
