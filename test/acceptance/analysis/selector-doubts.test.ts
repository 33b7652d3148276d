// After a selector switch, the versions never have users at the same time. A doubt switches back to settle it.
import { expect, test } from 'vitest';
import { injectFault, matchShareOfRequests, respondWithStatus } from '../../sandbox/app/faults.ts';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { type Scenario, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import { STICKY_BOT } from '../../sandbox/app/scenarios.ts';

const breakShare = (share: number, status: number) =>
  injectFault(matchShareOfRequests(share), respondWithStatus(status));

const release = (app: Partial<Scenario>) =>
  runAppScenario({ name: 'selector', expect: 'limit', rps: 20, inputs: { route: 'selector', weights: '' }, ...app }, 1);

test.each([
  ['answers half with 404', breakShare(0.5, 404)],
  ['hangs on 80%', breakShare(0.8, STATUS_HANGS)],
  ['hangs on half', breakShare(0.5, STATUS_HANGS)],
])('rolls back a version that %s', async (_, change) => {
  const { run, harmed } = await release({ change });

  expect(run.outputs, run.summary).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
  expect(harmed).toBeLessThan(2_000);
});

test.each<[string, Partial<Scenario>]>([
  ['a bot that begins after the switch', { client: { ...STICKY_BOT, rps: 5, sticks: false } }],
  ['clients that keep their connections to stable', { connections: { count: 20, seconds: 120 } }],
  ['traffic that has halved since before the release', { rpsFactor: (age) => (age < 1_000 ? 1 : 0.5) }],
])('promotes a good version despite %s', async (_, app) => {
  const { run } = await release(app);

  expect(run.outputs['status'], run.summary).toBe('promoted');
});
