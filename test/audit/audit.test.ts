// Shows each check a made-up record of a false report, next to the same record with a true one.
import { describe, expect, test } from 'vitest';
import { auditRecord } from './index.ts';
import { withPlantedSecret } from './planted-secret.ts';
import type { ObjectVersion, RecordedRequest, RecordedRun, RouteVersion, WorldRecord } from './record.ts';

const SECOND = 1_000;

const toIso = (seconds: number): string => new Date(seconds * SECOND).toISOString();

const store = (seconds: number, kind: string, name: string, content: object = {}, metadata = {}): ObjectVersion => ({
  at: seconds * SECOND,
  object: { apiVersion: 'v1', kind, metadata: { name, namespace: 'shop', ...metadata }, ...content },
  isDeleted: false,
});

const deploy = (seconds: number, name: string, tag: string): ObjectVersion =>
  store(seconds, 'Deployment', name, { spec: { template: { spec: { containers: [{ image: `shop/web:${tag}` }] } } } });

const route = (seconds: number, weights: Readonly<Record<string, number>>): RouteVersion => ({
  at: seconds * SECOND,
  route: 'httproute/shop/web',
  rules: [Object.entries(weights).map(([name, weight]) => ({ service: `shop/${name}`, weight }))],
});

interface RunOptions extends Partial<RecordedRun> {
  readonly from?: number;
  readonly tags?: readonly [from: string, to: string];
  readonly result?: object;
}

/** Builds a run that lasts for 100 seconds. */
const buildRun = (status: string, { from = 10, tags = ['v1', 'v2'], result, ...run }: RunOptions = {}): RecordedRun => {
  const [fromImages, toImages] = tags.map((tag) => [`shop/web:${tag}`]);
  const rollout = { namespace: 'shop', deployment: 'web', fromImages, toImages, startedAt: toIso(from) };
  const harm = { canaryRequests: null, canaryFailures: null };
  return {
    ...{ inputs: {}, startedAt: from * SECOND, endedAt: (from + 100) * SECOND, log: [], summary: '', unmaskedText: '' },
    outputs: {
      status,
      'final-weight': status === 'promoted' ? '100' : '0',
      result: JSON.stringify({ status, rollout, steps: [], harm, warnings: [], ...result }),
    },
    ...run,
  };
};

const listFailedChecks = ({ objects = [], ...record }: Partial<WorldRecord>): readonly string[] => {
  const faults = auditRecord({
    ...{ runs: [], foreignWrites: [], refusedWrites: [], routes: [], requests: [], published: [], credentials: [] },
    ...{ scrapeIntervalMs: SECOND, lagMs: 0 },
    objects: [deploy(0, 'web', 'v1'), store(0, 'Service', 'web'), ...objects].sort((a, b) => a.at - b.at),
    ...record,
  });
  return [...new Set(faults.map(({ check }) => check))];
};

describe('version and weight', () => {
  const rollback = (tag: string): RecordedRun =>
    buildRun('promoted', { from: 200, tags: ['v2', tag], inputs: { command: 'rollback' } });

  test.each([
    ['v2', []],
    ['v0', ['version and weight']],
  ])('v2 is promoted, and stable runs %s', (tag, checks) => {
    expect(listFailedChecks({ runs: [buildRun('promoted')], objects: [deploy(50, 'web', tag)] })).toEqual(checks);
  });

  test.each([
    ['v1', []],
    ['v2', ['version and weight']],
  ])('the rollback of v2 to v1 promotes %s', (tag, checks) => {
    const objects = [deploy(50, 'web', 'v2'), deploy(250, 'web', tag)];

    expect(listFailedChecks({ runs: [buildRun('promoted'), rollback(tag)], objects })).toEqual(checks);
  });

  test.each([
    ['v1', []],
    ['v0', ['version and weight']],
  ])('a rollback gives %s to a worker that ran v1', (tag, checks) => {
    const objects = [
      ...[deploy(50, 'web', 'v2'), deploy(250, 'web', 'v1')],
      ...[deploy(0, 'worker', 'v1'), deploy(50, 'worker', 'v2'), deploy(250, 'worker', tag)],
    ];

    expect(listFailedChecks({ runs: [buildRun('promoted'), rollback('v1')], objects })).toEqual(checks);
  });

  test.each([
    ['rollback', 'v2', ['version and weight']],
    ['run', 'v2', ['version and weight']],
    ['run', 'v3', []],
  ])('a killed `%s` leaves the worker on %s, and the next rollback gives it v2', (command, tag, checks) => {
    const killed = buildRun('', { from: 120, endedAt: 150 * SECOND, inputs: { command }, outputs: {} });
    const runs = [buildRun('promoted', { tags: ['v1', 'v1'] }), killed, rollback('v1')];
    const objects = ['v1', 'v2', tag, 'v2'].map((version, index) => deploy(index * 70, 'worker', version));

    expect(listFailedChecks({ runs, objects })).toEqual(checks);
  });

  test('a rollback of a later `kubectl set image` leaves the worker of the release before it', () => {
    const objects = [
      ...[deploy(50, 'web', 'v2'), deploy(150, 'web', 'v3'), deploy(250, 'web', 'v2')],
      ...[deploy(0, 'worker', 'v1'), deploy(50, 'worker', 'v2')],
    ];

    expect(listFailedChecks({ runs: [buildRun('promoted'), rollback('v2')], objects })).toEqual([]);
  });

  test.each([
    ['HTTPRoute web', []],
    ['HTTPRoute web-old', ['version and weight']],
  ])("a route's Service is pruned, and a warning says that `prune` keeps %s", (message, checks) => {
    const runs = [buildRun('promoted', { result: { findings: [{ rule: 'prune-keeps-object', message }] } })];
    const objects = [deploy(50, 'web', 'v2'), { ...store(60, 'Service', 'web'), isDeleted: true }];

    expect(listFailedChecks({ runs, objects, routes: [route(0, { web: 100 })] })).toEqual(checks);
  });

  test.each([
    ['web', []],
    ['pruned', ['version and weight']],
  ])('a promotion leaves a route to Service %s', (service, checks) => {
    const routes = [route(0, { web: 1 }), route(60, { [service]: 1 })];

    expect(listFailedChecks({ runs: [buildRun('promoted')], objects: [deploy(50, 'web', 'v2')], routes })).toEqual(
      checks,
    );
  });

  test.each([
    ['web', []],
    ['pruned', ['version and weight']],
  ])('a promotion leaves a route to Service %s, and the team breaks it a second later', (service, checks) => {
    const routes = [route(0, { web: 1 }), route(60, { [service]: 1 }), route(111, { typo: 1 })];
    const foreignWrites = [{ at: 111 * SECOND, kind: 'HTTPRoute', namespace: 'shop', name: 'web' }];
    const record = { runs: [buildRun('promoted')], objects: [deploy(50, 'web', 'v2')], lagMs: 2 * SECOND };

    expect(listFailedChecks({ ...record, routes, foreignWrites })).toEqual(checks);
  });

  test.each([
    ['web', 'web', []],
    ['pruned', 'web', ['version and weight']],
    ['web', 'other', ['version and weight']],
  ])(
    'a promotion routes to Service %s, and the next run breaks that and warns of HTTPRoute %s',
    (service, name, checks) => {
      const findings = [{ rule: 'traffic-path-broken', message: `Requests to HTTPRoute ${name} would fail` }];
      const runs = [
        buildRun('promoted'),
        buildRun('promoted', { from: 111, tags: ['v2', 'v2'], result: { findings } }),
      ];
      const routes = [route(0, { web: 1 }), route(60, { [service]: 1 }), route(112, { typo: 1 })];

      expect(listFailedChecks({ runs, routes, objects: [deploy(50, 'web', 'v2')], lagMs: 2 * SECOND })).toEqual(checks);
    },
  );

  test.each([
    ['20%', []],
    ['0%', ['version and weight']],
  ])('the log says "Canary at %s" while it has 20%%', (weight, checks) => {
    const routes = [route(20, { web: 80, 'web-canary': 20 }), route(90, { web: 1 })];
    const runs = [buildRun('rolled-back', { log: [{ at: 60 * SECOND, text: `Canary at ${weight}, waiting` }] })];

    const labels = { track: 'canary' };
    const objects = [
      store(15, 'Deployment', 'web-canary', { spec: { template: { metadata: { labels } } } }),
      store(15, 'Service', 'web-canary', { spec: { selector: labels } }),
    ];
    const deletions = objects.map((version) => ({ ...version, at: 95 * SECOND, isDeleted: true }));

    expect(listFailedChecks({ runs, routes, objects: [...objects, ...deletions] })).toEqual(checks);
  });
});

describe('counts', () => {
  // From second 20 to 80, every fifth request goes to the canary and fails. 35% of stable's are slow.
  const requests = Array.from({ length: 3_000 }, (_, index): RecordedRequest => {
    const isCanary = index % 5 === 0;
    const latencyMs = Math.floor(index / 5) % 20 < 7 ? 80 : 20;
    return { at: 20 * SECOND + 20 * index, pod: isCanary ? 'canary' : 'stable', code: isCanary ? 500 : 200, latencyMs };
  });
  const objects = [
    store(0, 'Pod', 'stable', {}, { ownerReferences: [{ kind: 'ReplicaSet', name: 'web-1' }] }),
    store(15, 'Pod', 'canary', {}, { ownerReferences: [{ kind: 'ReplicaSet', name: 'web-canary-1' }] }),
  ];
  const auditResult = (result: object): readonly string[] =>
    listFailedChecks({ runs: [buildRun('rolled-back', { result })], objects, requests });
  const auditStep = (observedShare: number, explanation = ''): readonly string[] => {
    const counts = { requests: { canary: 500, stable: 2_000 }, failures: { canary: 175, stable: 700 } };
    const metrics = [{ name: 'latency', ...counts, explanation }];
    return auditResult({ steps: [{ weight: 20, startedAt: toIso(20), endedAt: toIso(80), observedShare, metrics }] });
  };

  test.each([
    [{ canaryRequests: 590, canaryFailures: 590 }, []],
    [{ canaryRequests: 26, canaryFailures: 26, isLowerBound: true }, []],
    [{ canaryRequests: 26, canaryFailures: 26 }, ['counts']],
    [{ canaryRequests: 700, canaryFailures: 700, isLowerBound: true }, ['counts']],
  ])('600 requests failed, and the impact is %j', (harm, checks) => {
    expect(auditResult({ harm })).toEqual(checks);
  });

  test.each([
    [20, []],
    [15, ['counts']],
  ])('clients saw a share of 20 percent, and the report gives %s', (share, checks) => {
    expect(auditStep(share)).toEqual(checks);
  });

  test.each([
    ['35% (700/2,000) slower than 50 ms', []],
    ['35% (350/1,000) slower than 50 ms since step 1', []],
    ['70% (1,400/2,000) slower than 50 ms since step 1', ['counts']],
    ['35% (350/1,000) slower than 50 ms', ['counts']],
  ])("stable's step had 700 slow requests of 2,000, and the verdict says %s", (text, checks) => {
    expect(auditStep(20, `canary 35% (175/500), stable ${text}`)).toEqual(checks);
  });
});

describe('leftovers', () => {
  const auditRollback = (objects: readonly ObjectVersion[], ...warnings: readonly string[]): readonly string[] =>
    listFailedChecks({ runs: [buildRun('rolled-back', { result: { warnings } })], objects });

  test('a new claim must be named in a warning', () => {
    const objects = [store(20, 'PersistentVolumeClaim', 'uploads')];

    expect(auditRollback(objects, 'These stay: PersistentVolumeClaim uploads')).toEqual([]);
    expect(auditRollback(objects, 'These stay: PersistentVolumeClaim uploads-old')).toEqual(['leftovers']);
  });

  test.each([
    ['NetworkPolicy', { spec: { podSelector: {} } }],
    ['RoleBinding', { subjects: [{ kind: 'ServiceAccount', name: 'default' }] }],
  ])('a warning does not excuse a new %s for stable', (kind, content) => {
    expect(auditRollback([store(20, kind, 'open', content)], `These stay: ${kind} open`)).toEqual(['leftovers']);
  });

  test.each([
    ['team', []],
    ['canary-rollout', ['leftovers']],
  ])('the rules of a route belonged to team, and now belong to %s', (manager, checks) => {
    const own = (seconds: number, name: string): ObjectVersion =>
      store(
        seconds,
        'HTTPRoute',
        'web',
        {},
        { managedFields: [{ manager: name, fieldsV1: { 'f:spec': { 'f:rules': {} } } }] },
      );

    expect(auditRollback([own(0, 'team'), own(20, manager)])).toEqual(checks);
  });
});

describe('data', () => {
  const claim = (seconds: number, metadata: object): ObjectVersion =>
    store(seconds, 'PersistentVolumeClaim', 'uploads', {}, { uid: 'first', ...metadata });

  test.each([
    ['changed', claim(20, { labels: { team: 'shop' } }), '', []],
    ['deleted', { ...claim(20, {}), isDeleted: true }, '', ['data']],
    ['being deleted', claim(20, { deletionTimestamp: toIso(20) }), '', ['data']],
    ['replaced', claim(20, { uid: 'second' }), 'PersistentVolumeClaim/uploads', ['data']],
    ['replaced', claim(20, { uid: 'second' }), 'delete:PersistentVolumeClaim/uploads', []],
  ])('a claim is %s, case %#', (_, version, allow, checks) => {
    const runs = [buildRun('promoted', { inputs: { allow } })];

    expect(listFailedChecks({ runs, objects: [claim(0, {}), version, deploy(50, 'web', 'v2')] })).toEqual(checks);
  });
});

describe('secrets', () => {
  const runs = [buildRun('rolled-back')];
  const text = withPlantedSecret('exiting');

  test.each([
    ['the log', { runs: [buildRun('rolled-back', { unmaskedText: text })] }],
    ['a comment', { runs, published: [{ where: 'a comment', text }] }],
    ['an Event', { runs, objects: [store(20, 'Event', 'web.1', { message: text })] }],
    ['the history', { runs, objects: [store(20, 'ConfigMap', 'canary-history-web', { data: { text } })] }],
  ])('finds the planted password in %s', (_, record) => {
    expect(listFailedChecks(record)).toEqual(['secrets']);
  });
});

describe('thresholds', () => {
  const RATE = 'sum(rate(requests_total{pod=~"{{pods}}", path="/"}[1m]))';
  const RATIO = `sum(rate(failures_total{pod=~"{{pods}}"}[1m])) / ${RATE}`;
  const P99 = 'histogram_quantile(0.99, sum by (le) (rate(duration_seconds_bucket{pod=~"{{pods}}"}[1m])))';

  const buildGateRun = (gate: object, canary: number | null, stable: number, step = {}, inputs = {}): RecordedRun =>
    buildRun('rolled-back', {
      inputs: { metrics: JSON.stringify([{ name: 'gate', ...gate }]), ...inputs },
      result: { steps: [{ weight: 20, verdict: 'passed', metrics: [{ name: 'gate', canary, stable }], ...step }] },
    });
  const hasFault = (...runs: RecordedRun[]): boolean => listFailedChecks({ runs }).includes('thresholds');

  test.each([
    [{ max: '1%', query: RATIO }, 0.01, 0.02],
    [{ min: '99%', query: `100 * ${RATIO}` }, 99, 98],
    [{ max: '500ms', query: P99, 'failure-limit': 2 }, 0.5, 0.6],
    [{ max: '0.5s', query: `1000 * ${P99}` }, 500, 600],
    [{ max: '1Ki', query: 'max(memory_bytes)' }, 1024, 1025],
    [{ 'max-increase': '50%', query: P99 }, 1.5, 1.6],
    [{ 'max-decrease': '10%', query: RATIO }, 0.9, 0.8],
    [{ min: 10, query: RATE }, 3, 0],
  ])('with %o and stable at 1, a step may pass at %d but not at %d', (gate, within, beyond) => {
    expect([within, beyond].map((canary) => hasFault(buildGateRun(gate, canary, 1)))).toEqual([false, true]);
  });

  test.each([
    ['a failed step', buildGateRun({ query: P99, max: 1 }, 2, 1, { verdict: 'failed' })],
    ['a step at weight 0', buildGateRun({ query: P99, max: 1 }, 2, 1, { weight: 0 })],
    ['`dry-run: true`', buildGateRun({ query: P99, max: 1, 'dry-run': true }, 2, 1)],
    ['`mode: dry-run`', buildGateRun({ query: P99, max: 1 }, 2, 1, {}, { mode: 'dry-run' })],
    ['a relative threshold on a rate', buildGateRun({ query: RATE, 'max-increase': '50%' }, 4, 1)],
    ['a relative threshold on a sum', buildGateRun({ query: 'sum(in_flight)', 'max-decrease': '50%' }, 1, 4)],
    ["stable's value beside a canary without data", buildGateRun({ query: P99, max: 1 }, null, 2)],
  ])('does not judge %s', (_, run) => {
    expect(hasFault(run)).toBe(false);
  });

  test('judges the value of a query that never reads the canary', () => {
    expect(hasFault(buildGateRun({ query: 'max(queue_length)', max: 1 }, null, 2))).toBe(true);
  });

  test('judges a resumed rollout by the thresholds of its first run', () => {
    const run = buildGateRun({ query: P99, max: 1 }, 2, 1);
    const resumed = { ...run, inputs: { command: 'resume' }, startedAt: 200 * SECOND, endedAt: 300 * SECOND };

    expect(hasFault({ ...run, outputs: {} }, resumed)).toBe(true);
  });
});
