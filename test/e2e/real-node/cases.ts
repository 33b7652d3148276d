import type { ActionInputs } from '../harness/action.ts';
import {
  expectAccurateHarm,
  expectAllServedByVersion,
  expectEstimatedHarm,
  expectNoFailedSamples,
  expectReleaseOutcome,
  expectReportMatches,
  expectRolledBackByStep,
  formatReleaseOutcome,
  getReportedHarm,
} from './assertions.ts';
import { BLIND_METRICS_CASES } from './blind-metrics.ts';
import { BUSY_CASES } from './busy.ts';
import { CLI_CASES } from './cli.ts';
import { renderManifestFile } from './cluster.ts';
import { DEFAULT_SOURCE_CASES } from './default-sources.ts';
import { GROUP_CASE } from './group.ts';
import { HANDOVER_CASES } from './handover.ts';
import { HELM_EXAMPLE_CASE } from './helm-example.ts';
import type { ImageName } from './images.ts';
import { IN_CLUSTER_CASES } from './in-cluster.ts';
import { LIBRARY_CASES } from './libraries.ts';
import { LOAD_CASES } from './load.ts';
import { LOGS_CASES } from './logs.ts';
import { PODINFO_CASE } from './podinfo.ts';
import { POD_CASES } from './pods.ts';
import { QUERY_CASES } from './queries.ts';
import { runRollbackReportCase } from './report.ts';
import type { CaseNamespace, RealNodeSetup } from './scene.ts';
import { SELECTOR_CASES } from './selector.ts';
import { SHAPE_CASES } from './shapes.ts';
import { STICKY_CASES } from './sticky.ts';
import { runLostRunnerCase, runMissingWatchdogRoleCase } from './watchdog.ts';

export interface RealNodeCase extends RealNodeSetup {
  /** The case's name on the command line, and the suffix of its namespace. */
  readonly name: string;
  readonly title: string;
  /** True if the case must run alone. A JVM, or many pods that start at once, fail their probes on a shared CPU. */
  readonly runsAlone?: boolean;
  /** True if the case runs the image of the repository's Dockerfile. */
  readonly needsCliImage?: boolean;
  /** The images that the case needs besides its app's. */
  readonly otherImages?: readonly ImageName[];
  readonly play: (scene: CaseNamespace) => Promise<void>;
}

const PROMOTED = 'promoted, completed';
const SHORT_INTERVAL: ActionInputs = { interval: '20s' };
/** Selects the pods' own counters, because `auto` would find Traefik's first. */
const POD_METRICS: ActionInputs = { metrics: '- preset: http' };
const REPLICAS_ROUTE: ActionInputs = { route: 'replicas', weights: '25, 50' };

const runGoodReleaseCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release('v2', SHORT_INTERVAL);
  expectReleaseOutcome(scene, release, PROMOTED);
  expectNoFailedSamples(scene, release);
  const { endedAt } = release.run;
  expectAllServedByVersion(
    scene,
    'the new version serves every request',
    await scene.samples(endedAt, endedAt + 2_000),
    'v2',
  );
};

const runColdStartCase = async (scene: CaseNamespace): Promise<void> =>
  expectReleaseOutcome(scene, await scene.release('v2', SHORT_INTERVAL), PROMOTED);

const runSharedMetricsPortCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release('v2', { ...SHORT_INTERVAL, ...POD_METRICS, weights: '20, 50' });
  expectReleaseOutcome(scene, release, PROMOTED);
  expectReportMatches(scene, release, 'mentions the workers', /.*\bworker.*/i);
};

const createBadReleaseCase =
  (tag: string, maxSteps: number) =>
  async (scene: CaseNamespace): Promise<void> => {
    const release = await scene.release(tag);
    expectRolledBackByStep(scene, release, maxSteps);
    expectAccurateHarm(scene, release);
  };

/** When the canary hangs, the pods' counters show no user requests, just as if users bypassed the canary. */
const runHangWithPodMetricsCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release('hang', POD_METRICS);
  expectRolledBackByStep(scene, release, 2, 'metric-no-data');
  expectReportMatches(scene, release, 'names the hang as the cause', /.*\bhangs\b.*/);
  expectEstimatedHarm(scene, release);
};

/** The second canary has the Service name of the first, so Traefik may continue the first one's series. */
const runTwoBadReleasesCase = async (scene: CaseNamespace): Promise<void> => {
  const inputs = { weights: '20, 50' };
  const first = scene.start('fail50', inputs);
  await first.done;
  const second = scene.start('fail100', inputs);
  for (const release of [await scene.finish('fail50', first), await scene.finish('fail100', second)]) {
    expectRolledBackByStep(scene, release, 1);
    expectAccurateHarm(scene, release);
    const reported = getReportedHarm(release, 'canaryRequests');
    const served = release.samples.filter(({ version }) => version === release.label).length;
    const countsOnlyOwnRequests = reported !== null && reported > 0 && reported <= served;
    scene.claim(
      `the report for ${release.label} counts only that canary's requests`,
      countsOnlyOwnRequests,
      `report: ${reported}, clients: ${served}`,
    );
  }
};

const runOneFailingRouteCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release('fail-pay', POD_METRICS);
  expectReleaseOutcome(scene, release, 'rolled-back, metric-failed');
  expectReportMatches(scene, release, 'names the failing path', /.*\/api\/pay.*/);
};

const runKeepAlivePoolCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release('fail50', { ...REPLICAS_ROUTE, ...SHORT_INTERVAL });
  expectAllServedByVersion(scene, 'the keep-alive connections stay on stable', release.samples, 'v1');
  scene.claim(
    'the release is rolled back',
    release.run.outputs['status'] === 'rolled-back',
    formatReleaseOutcome(release),
  );
  expectReportMatches(scene, release, 'names keep-alive connections as the cause', /.*keep-alive.*/i);
};

/**
 * Reads the time at which traffic returned to stable. The report gives a UTC time of day in whole seconds, so the
 * result is rounded up.
 */
const parseTrafficReturnTime = (summary: string, endedAt: number): number => {
  const [, time] = /returned at (\d\d:\d\d:\d\d)/.exec(summary) ?? [];
  const sameDay = Date.parse(`${new Date(endedAt).toISOString().slice(0, 10)}T${time}Z`);
  return (sameDay > endedAt ? sameDay - 86_400_000 : sameDay) + 1_000;
};

const runReplicasRollbackCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release('fail50', REPLICAS_ROUTE);
  expectReleaseOutcome(scene, release, 'rolled-back, metric-failed');
  const { summary, endedAt } = release.run;
  const laterSamples = await scene.samples(parseTrafficReturnTime(summary, endedAt), endedAt + 5_000);
  expectAllServedByVersion(scene, 'the canary serves no request after the reported rollback time', laterSamples, 'v1');
};

const runNoReadinessProbeCase = async (scene: CaseNamespace): Promise<void> => {
  const plan = await scene.release('v2', { command: 'plan' });
  expectReleaseOutcome(scene, plan, 'planned, planned');
  expectReportMatches(scene, plan, 'warns about the missing readinessProbe', /has no readinessProbe on container app/);
};

const runSmokeTestJobCase = async (scene: CaseNamespace): Promise<void> => {
  const rule = { apiGroups: ['batch', ''], resources: ['jobs', 'pods/proxy'], verbs: ['get', 'create', 'delete'] };
  const patch = JSON.stringify([{ op: 'add', path: '/rules/-', value: rule }]);
  await scene.kubectl(['patch', 'role/canary-rollout', '--type=json', '-p', patch]);
  const files = {
    'smoke-test.yaml': renderManifestFile('smoke-test.yaml', { image: scene.images.byDigest('kubectl') }),
  };
  const inputs = { ...SHORT_INTERVAL, weights: '50, 80', until: '50', checks: '- /healthz\n- job: smoke-test.yaml' };
  const brokenRelease = await scene.release('fail-pay', inputs, files);
  expectReleaseOutcome(scene, brokenRelease, 'rolled-back, check-failed');
  expectAllServedByVersion(scene, 'no user reaches the broken canary', brokenRelease.samples, 'v1');
  expectReleaseOutcome(scene, await scene.release('v2', inputs, files), 'paused, paused');
};

/** The cases start in this order, longest first. Cases that must run alone are moved to the end. */
export const REAL_NODE_CASES: readonly RealNodeCase[] = [
  {
    name: 'cold-spring',
    title: 'a good release of a JVM that starts cold, with half a CPU',
    app: 'spring',
    cpuLimit: '500m',
    replicas: 1,
    loads: [{ rps: 30 }],
    runsAlone: true,
    play: runColdStartCase,
  },
  HELM_EXAMPLE_CASE,
  GROUP_CASE,
  ...QUERY_CASES,
  ...SHAPE_CASES,
  ...HANDOVER_CASES,
  ...CLI_CASES,
  ...LOAD_CASES,
  ...LOGS_CASES,
  ...BUSY_CASES,
  ...POD_CASES,
  ...LIBRARY_CASES,
  ...BLIND_METRICS_CASES,
  { name: 'good', title: 'a good release', app: 'express', play: runGoodReleaseCase },
  {
    name: 'keep-alive',
    title: '`route: replicas`; a connection pool never reaches the bad canary',
    app: 'express',
    replicas: 3,
    loads: [{ direct: true, maxSockets: 4 }],
    play: runKeepAlivePoolCase,
  },
  {
    name: 'workers',
    title: 'a good release; three workers share one metrics port',
    app: 'fastapi',
    workers: 3,
    play: runSharedMetricsPortCase,
  },
  {
    name: 'one-route',
    title: "a path with 2% of the traffic fails; analysed with the pods' metrics",
    app: 'fastapi',
    play: runOneFailingRouteCase,
  },
  { name: 'report', title: "the report's queries work in Prometheus", app: 'express', play: runRollbackReportCase },
  { name: 'twice-bad', title: 'two bad releases in a row', app: 'express', play: runTwoBadReleasesCase },
  {
    name: 'hang',
    title: "the canary hangs; analysed with Traefik's metrics",
    app: 'express',
    play: createBadReleaseCase('hang', 2),
  },
  {
    name: 'hang-pods',
    title: "the canary hangs; analysed with the pods' metrics",
    app: 'fastapi',
    play: runHangWithPodMetricsCase,
  },
  {
    name: 'checks',
    title: 'a Job in `checks` fails one release and passes the next',
    app: 'express',
    play: runSmokeTestJobCase,
  },
  {
    name: 'replicas',
    title: '`route: replicas`; bad pods keep serving open connections',
    app: 'express',
    replicas: 3,
    loads: [{ direct: true, clients: 19, reconnectMs: 60_000 }],
    play: runReplicasRollbackCase,
  },
  {
    name: 'watchdog',
    title: 'the runner is killed at 50%, and the watchdog returns traffic to stable',
    app: 'express',
    play: runLostRunnerCase,
  },
  ...SELECTOR_CASES,
  {
    name: 'unauthorized',
    title: 'the canary responds with 401 to every request',
    app: 'express',
    play: createBadReleaseCase('unauthorized', 1),
  },
  { name: 'watchdog-rbac', title: "the watchdog's Role is missing", app: 'express', play: runMissingWatchdogRoleCase },
  { name: 'no-probe', title: 'no readiness probe', app: 'fastapi', hasProbe: false, play: runNoReadinessProbeCase },
  ...DEFAULT_SOURCE_CASES,
  ...IN_CLUSTER_CASES,
  ...STICKY_CASES,
  PODINFO_CASE,
];

export const listCaseImages = (cases: readonly RealNodeCase[]): readonly ImageName[] => [
  ...new Set(cases.flatMap(({ app, otherImages = [] }) => [app, ...otherImages])),
];

export const selectCasesByName = (names: readonly string[]): readonly RealNodeCase[] => {
  const unknownNames = names.filter((name) => !REAL_NODE_CASES.some((testCase) => testCase.name === name));
  if (unknownNames.length > 0)
    throw new Error(
      `unknown case: ${unknownNames.join(', ')} (known: ${REAL_NODE_CASES.map(({ name }) => name).join(' ')})`,
    );
  return REAL_NODE_CASES.filter(({ name }) => names.includes(name));
};
