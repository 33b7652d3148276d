import type { Inputs } from '../harness/action.ts';
import {
  assertAllOn,
  assertEstimatedHarm,
  assertNoFailures,
  assertOutcome,
  assertReports,
  assertRolledBack,
  assertTrueHarm,
  harmOf,
  outcomeOf,
} from './assertions.ts';
import { CLI_CASES } from './cli.ts';
import { manifest } from './cluster.ts';
import { HANDOVER_CASES } from './handover.ts';
import { HELM_EXAMPLE_CASE } from './helm-example.ts';
import { LOAD_CASES } from './load.ts';
import { rollbackReport } from './report.ts';
import type { Scene, Setup } from './scene.ts';
import { SELECTOR_CASES } from './selector.ts';
import { SHAPE_CASES } from './shapes.ts';
import { STICKY_CASES } from './sticky.ts';
import { lostRunner, missingRole } from './watchdog.ts';

export interface Case extends Setup {
  /** For the command line, and the end of its namespace's name. */
  readonly name: string;
  readonly title: string;
  /** Whether `--short`, and so `.ci/run`, plays it. */
  readonly isShort?: boolean;
  /** It needs the CPU for itself: a JVM that shares it fails its probes. */
  readonly isAlone?: boolean;
  readonly play: (scene: Scene) => Promise<void>;
}

const PROMOTED = 'promoted, completed';
const QUICK: Inputs = { interval: '20s' };
/** `auto` finds Traefik's counters first. */
const BY_PODS: Inputs = { metrics: '- preset: http' };
const REPLICAS: Inputs = { route: 'replicas', weights: '25, 50' };

const good = async (scene: Scene): Promise<void> => {
  const release = await scene.release('v2', QUICK);
  assertOutcome(scene, release, PROMOTED);
  assertNoFailures(scene, release);
  const { endedAt } = release.run;
  assertAllOn(scene, 'the new version serves everything', await scene.samples(endedAt, endedAt + 2_000), 'v2');
};

const coldStart = async (scene: Scene): Promise<void> =>
  assertOutcome(scene, await scene.release('v2', QUICK), PROMOTED);

const workers = async (scene: Scene): Promise<void> => {
  const release = await scene.release('v2', { ...QUICK, ...BY_PODS, weights: '20, 50' });
  assertOutcome(scene, release, PROMOTED);
  assertReports(scene, release, 'mentions the workers', /.*\bworker.*/i);
};

const bad =
  (tag: string, mostSteps: number) =>
  async (scene: Scene): Promise<void> => {
    const release = await scene.release(tag);
    assertRolledBack(scene, release, mostSteps);
    assertTrueHarm(scene, release);
  };

/** The pods' counters show no user at all, as they would if users bypassed the canary. */
const hangByPods = async (scene: Scene): Promise<void> => {
  const release = await scene.release('hang', BY_PODS);
  assertRolledBack(scene, release, 2, 'metric-no-data');
  assertReports(scene, release, 'names the cause', /.*\bhangs\b.*/);
  assertEstimatedHarm(scene, release);
};

/** The second canary has the Service name of the first, so Traefik may continue the first one's series. */
const twiceBad = async (scene: Scene): Promise<void> => {
  const inputs = { weights: '20, 50' };
  const first = scene.start('fail50', inputs);
  await first.done;
  const second = scene.start('fail100', inputs);
  for (const release of [await scene.finish('fail50', first), await scene.finish('fail100', second)]) {
    assertRolledBack(scene, release, 1);
    assertTrueHarm(scene, release);
    const reported = harmOf(release, 'canaryRequests');
    const served = release.samples.filter(({ version }) => version === release.label).length;
    const isOwn = reported !== null && reported > 0 && reported <= served;
    scene.claim(`${release.label} counts only its own requests`, isOwn, `report: ${reported}, clients: ${served}`);
  }
};

const oneRoute = async (scene: Scene): Promise<void> => {
  const release = await scene.release('fail-pay', BY_PODS);
  assertOutcome(scene, release, 'rolled-back, metric-failed');
  assertReports(scene, release, 'names the route', /.*\/api\/pay.*/);
};

const keepAlive = async (scene: Scene): Promise<void> => {
  const release = await scene.release('fail50', { ...REPLICAS, ...QUICK });
  assertAllOn(scene, 'the pool stays on stable', release.samples, 'v1');
  scene.claim('it is not promoted', release.run.outputs['status'] === 'rolled-back', outcomeOf(release));
  assertReports(scene, release, 'names the cause', /.*keep-alive.*/i);
};

/** The report gives a time of day in UTC, in whole seconds. */
const returnedAt = (summary: string, endedAt: number): number => {
  const [, time] = /returned at (\d\d:\d\d:\d\d)/.exec(summary) ?? [];
  const sameDay = Date.parse(`${new Date(endedAt).toISOString().slice(0, 10)}T${time}Z`);
  return (sameDay > endedAt ? sameDay - 86_400_000 : sameDay) + 1_000;
};

const replicasRollback = async (scene: Scene): Promise<void> => {
  const release = await scene.release('fail50', REPLICAS);
  assertOutcome(scene, release, 'rolled-back, metric-failed');
  const { summary, endedAt } = release.run;
  const later = await scene.samples(returnedAt(summary, endedAt), endedAt + 5_000);
  assertAllOn(scene, 'the canary serves nobody after the reported return', later, 'v1');
};

const noProbe = async (scene: Scene): Promise<void> => {
  const plan = await scene.release('v2', { command: 'plan' });
  assertOutcome(scene, plan, 'planned, planned');
  assertReports(scene, plan, 'warns', /has no readinessProbe on container app/);
};

const checks = async (scene: Scene): Promise<void> => {
  const rule = { apiGroups: ['batch', ''], resources: ['jobs', 'pods/proxy'], verbs: ['get', 'create', 'delete'] };
  const patch = JSON.stringify([{ op: 'add', path: '/rules/-', value: rule }]);
  await scene.kubectl(['patch', 'role/canary-rollout', '--type=json', '-p', patch]);
  const files = { 'smoke-test.yaml': manifest('smoke-test.yaml', { image: scene.images.byDigest('kubectl') }) };
  const inputs = { ...QUICK, weights: '50, 80', until: '50', checks: '- /healthz\n- job: smoke-test.yaml' };
  const broken = await scene.release('fail-pay', inputs, files);
  assertOutcome(scene, broken, 'rolled-back, check-failed');
  assertAllOn(scene, 'no user reaches the broken canary', broken.samples, 'v1');
  assertOutcome(scene, await scene.release('v2', inputs, files), 'paused, paused');
};

/** They start in this order, longest first. Those that run alone come last. */
export const CASES: readonly Case[] = [
  {
    name: 'cold-spring',
    title: 'a good release of a JVM that starts cold, with half a CPU',
    app: 'spring',
    cpuLimit: '500m',
    replicas: 1,
    loads: [{ rps: 30 }],
    isAlone: true,
    play: coldStart,
  },
  HELM_EXAMPLE_CASE,
  ...SHAPE_CASES,
  ...HANDOVER_CASES,
  ...CLI_CASES,
  ...LOAD_CASES,
  { name: 'good', title: 'a good release', app: 'express', isShort: true, play: good },
  {
    name: 'keep-alive',
    title: '`route: replicas`; a connection pool never reaches the bad canary',
    app: 'express',
    replicas: 3,
    loads: [{ direct: true, maxSockets: 4 }],
    play: keepAlive,
  },
  {
    name: 'workers',
    title: 'a good release; three workers share one metrics port',
    app: 'fastapi',
    workers: 3,
    play: workers,
  },
  {
    name: 'one-route',
    title: "a route with 2% of the traffic fails; the pods' counters",
    app: 'fastapi',
    play: oneRoute,
  },
  { name: 'report', title: "the report's queries work in Prometheus", app: 'express', play: rollbackReport },
  { name: 'twice-bad', title: 'two bad releases in a row', app: 'express', play: twiceBad },
  { name: 'hang', title: "never answers; Traefik's counters", app: 'express', isShort: true, play: bad('hang', 2) },
  { name: 'hang-pods', title: "never answers; the pods' counters", app: 'fastapi', play: hangByPods },
  { name: 'checks', title: 'a Job in `checks` fails one release and passes the next', app: 'express', play: checks },
  {
    name: 'replicas',
    title: '`route: replicas`; bad pods keep serving open connections',
    app: 'express',
    replicas: 3,
    loads: [{ direct: true, clients: 19, reconnectMs: 60_000 }],
    play: replicasRollback,
  },
  { name: 'watchdog', title: 'the runner is killed at 50%', app: 'express', isShort: true, play: lostRunner },
  ...SELECTOR_CASES,
  { name: 'unauthorized', title: 'answers 401 to everyone', app: 'express', play: bad('unauthorized', 1) },
  { name: 'watchdog-rbac', title: "the watchdog's Role is missing", app: 'express', play: missingRole },
  { name: 'no-probe', title: 'no readiness probe', app: 'fastapi', hasProbe: false, play: noProbe },
  ...STICKY_CASES,
];

export const casesNamed = (names: readonly string[]): readonly Case[] => {
  const unknown = names.filter((name) => !CASES.some((one) => one.name === name));
  if (unknown.length > 0)
    throw new Error(`unknown case: ${unknown.join(', ')} (known: ${CASES.map(({ name }) => name).join(' ')})`);
  return CASES.filter(({ name }) => names.includes(name));
};
