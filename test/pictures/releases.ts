// Plays a good and a bad release of the sandbox's realistic app, and writes what users see of them into the folder that
// is its argument. It is a process of its own, because a browser cannot be driven in virtual time.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseStoredRollout } from '../../src/base/stored/rollout.ts';
import { asRecord } from '../../src/base/util/shape.ts';
import { runAction } from '../../src/front-ends/action/program.ts';
import { startActionProcess } from '../../src/front-ends/action/start.ts';
import { renderSlackThreadsHtml } from '../e2e/receivers/chat.ts';
import {
  type DashboardAnnotation,
  evaluateDashboard,
  type RangeQuerier,
  renderDashboardHtml,
} from '../e2e/receivers/dashboard.ts';
import { runWithUserTraffic } from '../sandbox/app/release.ts';
import type { Scenario } from '../sandbox/app/scenario.ts';
import { buildPushEvent } from '../sandbox/github/events.ts';
import type { Sandbox } from '../sandbox/index.ts';
import { startMockNotificationTargets } from '../sandbox/notification-targets.ts';
import { buildShopObjects } from '../sandbox/shop.ts';
import { startVirtualTime } from '../sandbox/virtual/index.ts';
import { renderLiveViewHtml } from './live-view.ts';

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('Usage: node test/pictures/releases.ts FOLDER');
const saveFile = (name: string, text: string): void => writeFileSync(join(folder, name), text);

const REPOSITORY = 'registry.example/checkout';
const GOOD = {
  tag: '1.4.2',
  status: 'promoted',
  number: 7,
  sha: 'f3a91c2b'.repeat(5),
  message: 'Remember the address of guests',
};
const BAD = {
  tag: '1.5.0',
  status: 'rolled-back',
  number: 8,
  sha: '7d4e5f60'.repeat(5),
  message: 'Keep carts in the new cache',
};

const SCENARIO: Scenario = {
  name: 'cart-fails-under-load',
  expect: 'rolled-back',
  rps: 200,
  errorRate: 0.003,
  change: ({ route, ms }, { isNew, newShare, random }) => {
    if (!isNew || route !== '/cart' || newShare < 0.15) return null;
    return random() < 0.15 ? { code: 503, ms: 4 * ms, harmed: true } : null;
  },
};

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** The sandbox's Prometheus has no range queries, so each point is an instant query. */
const createRangeQuerier = ({ prometheus }: Sandbox): RangeQuerier => ({
  stepMs: 15_000,
  rateInterval: '1m',
  async query(query, [from, to]) {
    const points: [number, number][] = [];
    for (let at = from; at <= to; at += this.stepMs) {
      const body = new URLSearchParams({ query, time: String(at / 1000) });
      const response = await fetch(`${prometheus.url}/api/v1/query`, { method: 'POST', body });
      if (!response.ok) throw new Error(await response.text());
      const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
      for (const { value } of data.result) points.push([at, Number(value[1])]);
    }
    return points;
  },
});

const saveLiveView = ({ cluster }: Sandbox): void => {
  const { state } = asRecord(cluster.get('v1', 'ConfigMap', 'shop', 'canary-rollout-checkout')?.['data']);
  const rollout = parseStoredRollout(JSON.parse(String(state)));
  if (!rollout.ok) throw new Error(rollout.problem);
  saveFile('live-view.html', renderLiveViewHtml(rollout.value));
};

const playReleases = async (sandbox: Sandbox): Promise<void> => {
  const receivers = await startMockNotificationTargets();
  const startedAt = Date.now();
  const runJob = async (
    { sha, number, status }: typeof GOOD,
    inputs: Readonly<Record<string, string>>,
  ): Promise<void> => {
    const run = await sandbox.run({
      bundle: join(import.meta.dirname, '../../dist/index.js'),
      inputs: { deployment: 'checkout', namespace: 'shop', ...inputs },
      event: buildPushEvent(sha),
      env: { GITHUB_RUN_ID: String(805 + number) },
      workspace: folder,
      timeoutMs: 3_600_000,
    });
    if (run.outputs['status'] !== status) throw new Error(`A job did not end as ${status}:\n${run.stdout}`);
  };
  // The good release is then in the middle of its step at 50%.
  setTimeout(() => saveLiveView(sandbox), 255_000);
  for (const release of [GOOD, BAD]) {
    const image = `${REPOSITORY}:${release.tag}`;
    await runJob(release, {
      ...receivers.inputs,
      image,
      prometheus: sandbox.prometheus.url,
      metrics: '- preset: auto',
    });
    saveFile(`${release.status}.md`, sandbox.github.comments.at(-1)?.body ?? '');
    await sleep(120_000);
  }
  await runJob({ ...BAD, status: 'accepted' }, { command: 'status', page: 'site', 'cluster-name': 'production' });
  saveFile('chat.html', renderSlackThreadsHtml([...receivers.slack.values()]));
  const annotations = receivers.taken<DashboardAnnotation>('/grafana');
  const dashboard = await evaluateDashboard(
    'http.json',
    [startedAt - 60_000, Date.now()],
    annotations,
    createRangeQuerier(sandbox),
  );
  saveFile('dashboard.html', renderDashboardHtml(dashboard));
  await receivers.stop();
};

const deployed = {
  objects: buildShopObjects({ replicas: 3 }),
  newImage: `${REPOSITORY}:${BAD.tag}`,
  route: 'httproute/shop/checkout',
};
const github = {
  commits: [GOOD, BAD],
  pulls: [GOOD, BAD].map(({ number, sha, message }) => ({ number, headSha: sha, title: message })),
};
const virtual = await startVirtualTime(() => runAction(startActionProcess()));
await virtual.restart(1);
await virtual.during(() => runWithUserTraffic(SCENARIO, deployed, { seed: 1, github }, playReleases));
