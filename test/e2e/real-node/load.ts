// `load`, without Prometheus: the action's own requests decide, before the canary gets a weight.
import type { Inputs } from '../harness/action.ts';
import { at, listAt } from '../harness/json.ts';
import { assertAllOn, assertNoFailures, assertOutcome, assertRolledBack, harmOf } from './assertions.ts';
import type { Case } from './cases.ts';
import type { Release, Scene } from './scene.ts';

const LOAD: Inputs = {
  load: '/api/orders',
  metrics: '',
  prometheus: '',
  weights: '20, 50',
  interval: '15s',
  drain: '5s',
};

/** Image tags, and the comparison that catches each. */
const FAULTS = { hang: 'load: errors', 'not-found': 'load: errors', empty: 'load: size' } as const;

const allowProxy = async (scene: Scene, verbs: readonly string[] = ['get']): Promise<void> => {
  const rule = { apiGroups: [''], resources: ['pods/proxy'], verbs };
  const patch = JSON.stringify([{ op: 'add', path: '/rules/-', value: rule }]);
  await scene.kubectl(['patch', 'role/canary-rollout', '--type=json', '-p', patch]);
};

const assertCaught = (scene: Scene, release: Release, metric: string): void => {
  assertRolledBack(scene, release, 0);
  const { 'failed-metric': failed, reason = '' } = release.run.outputs;
  scene.claim(`${release.label} fails ${metric}`, failed === metric, reason);
};

const assertAnswered = (scene: Scene, { label, run }: Release): void => {
  const counts = listAt(run.result, 'load').map((one) => at(one, 'errors', 'canary'));
  const isWell =
    counts.length > 0 && counts.every((one) => at(one, 'failures') === 0 && Number(at(one, 'requests')) >= 20);
  scene.claim(`${label} answers every generated request`, isWell, JSON.stringify(counts));
};

const withoutUsers = async (scene: Scene): Promise<void> => {
  await allowProxy(scene, ['get', 'create']);
  for (const [tag, metric] of Object.entries(FAULTS)) assertCaught(scene, await scene.release(tag, LOAD), metric);
  // Express answers 404 to a POST of this path.
  const load =
    '- /api/orders\n- HEAD /api/orders\n- { path: /api/orders, method: POST, body: "{}", status: 404, rate: 2 }';
  const good = await scene.release('v2', { ...LOAD, load, 'load-headers': 'X-Api-Key: load-key-7f3c91d2e8' });
  assertOutcome(scene, good, 'promoted, completed');
  assertAnswered(scene, good);
};

const withUsers = async (scene: Scene): Promise<void> => {
  await allowProxy(scene);
  for (const [tag, metric] of Object.entries(FAULTS)) {
    const release = await scene.release(tag, LOAD);
    assertCaught(scene, release, metric);
    assertAllOn(scene, `no user reaches ${tag}`, release.samples, 'v1');
  }
};

/** The pods count generated requests like any other. */
const besideMetrics = async (scene: Scene): Promise<void> => {
  await allowProxy(scene);
  const inputs = {
    load: '- { path: /api/orders, rate: 10 }',
    metrics: '- preset: http',
    weights: '50',
    interval: '45s',
  };
  const release = await scene.release('v2', { ...inputs, until: '50' });
  assertOutcome(scene, release, 'paused, paused');
  assertNoFailures(scene, release);
  const reported = harmOf(release, 'canaryRequests') ?? 0;
  const users = release.samples.filter(({ version }) => version === 'v2').length;
  const generated = at(release.run.result, 'load', 0, 'errors', 'canary', 'requests');
  const text = `report: ${reported}, clients: ${users}, generated: ${generated}`;
  scene.claim('only users count as requests of the canary', reported <= users && reported > users / 2, text);
};

export const LOAD_CASES: readonly Case[] = [
  { name: 'load', title: '`load` without users or Prometheus', app: 'express', loads: [], play: withoutUsers },
  { name: 'load-users', title: '`load` keeps users from three bad versions', app: 'express', play: withUsers },
  {
    name: 'load-metrics',
    title: "`load` is subtracted from the pods' counters",
    app: 'express',
    loads: [{ rps: 10 }],
    play: besideMetrics,
  },
];
