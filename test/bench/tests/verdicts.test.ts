// Tests the verdicts on the realistic application without a cluster, at a tenth of the cost of a whole release.
// test/acceptance/analysis/ has whole releases for what the verdicts lead to.
import { describe, expect, test } from 'vitest';
import { getScenario } from '../../acceptance/harness/realistic-scenarios.ts';
import {
  type Change,
  chainChanges,
  injectFault,
  matchEveryRequest,
  warmUpByRequests,
} from '../../sandbox/app/faults.ts';
import { buildAfterIncidentScenario, INCIDENTS } from '../../sandbox/app/incidents.ts';
import { type Scenario, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import { runAnalysedRelease } from '../analysis/app/release.ts';

const analyse = async (scenario: Scenario, seed: number) => {
  const { sticky: _sticky, allow: _allow, ...ignoredInputs } = scenario.inputs ?? {};
  expect(ignoredInputs, 'only a whole release reads these inputs').toEqual({});
  const result = await runAnalysedRelease(scenario, seed);
  return { ...result, status: result.reason === null ? 'promoted' : 'rolled-back', reasonCode: result.reason?.code };
};

describe('a release with the default steps', () => {
  test.each<[string, number, string, number]>([
    ['404-for-all', 2, 'metric-failed', 5],
    ['istio/403-for-all', 1, 'metric-failed', 5],
    ['traefik/404-for-30%', 2, 'metric-failed', 50],
    ['express/hangs-all', 2, 'metric-no-data', 10],
    ['root-probe/hangs-all', 1, 'metric-no-data', 10],
    ['traefik/hangs-all', 1, 'metric-failed', 10],
    ['istio/hangs-50%', 2, 'metric-failed', 10],
    ['express/gets-no-user', 1, 'metric-no-data', 10],
    ['traefik/overloads-errors', 2, 'metric-failed', 50],
    ['traefik/3x-slower', 1, 'metric-failed', 20],
    ['grpc-all-refused', 1, 'metric-failed', 5],
    ['10x-slower-without-buckets', 2, 'metric-failed', 5],
    ['3x-slower-beside-long-polls', 1, 'metric-failed', 50],
    ['500-for-all-0.05rps', 2, 'metric-failed', 80],
  ])('rolls back %s (seed %i) with %s, at weight %i at the latest', async (name, seed, reasonCode, weight) => {
    const result = await analyse(getScenario(name), seed);

    expect(result).toMatchObject({ status: 'rolled-back', reasonCode });
    expect(result.weight).toBeLessThanOrEqual(weight);
  });

  test.each(['route-2%-400', 'route-2%-10x-slower'])('names the failing route when it rolls back %s', async (name) => {
    expect((await analyse(getScenario(name), 2)).reason?.text).toContain('`/checkout`');
  });

  test.each<[string, number]>([
    ['shared-incident-20%', 2],
    ['express/shared-401-incident', 2],
    ['express/bot-404-and-bypass-30%', 2],
    ['istio/2ms-to-8ms', 2],
    ['traefik/95ms-to-110ms', 1],
    ['traefik/cold-90s', 1],
    ['cold-first-10-requests', 2],
    ['express/probe-503-while-starting', 1],
    ['express/equal-0.2rps', 2],
    ['new-slow-route', 2],
    ['other-buckets', 2],
    ['fixes-a-fast-failing-route', 2],
    ['turns-500-into-400', 1],
    ['equal-without-buckets', 1],
  ])('promotes the healthy scenario %s (seed %i)', async (name, seed) => {
    const outcome = await analyse(getScenario(name), seed);

    expect(outcome.status, outcome.reason?.text).toBe('promoted');
  });
});

describe('too few requests of stable, or a sick pod', () => {
  test.each([
    '500-for-30%-0.2rps',
    '401-for-10%-of-a-route',
    'extra-second-for-3%-traefik',
    'hangs-50%-traffic-rises',
    '500-for-8%-beside-a-sick-pod',
  ])('rolls back %s', async (name) => {
    const outcome = await analyse(getScenario(name), 1);

    expect(outcome.status, outcome.reason?.text).toBe('rolled-back');
  });

  test.each([
    'equal-beside-a-sick-pod',
    'equal-beside-a-slow-pod',
    'equal-beside-a-pod-that-fails-fast',
    'dependency-flaps',
  ])('promotes %s', async (name) => {
    const outcome = await analyse(getScenario(name), 1);

    expect(outcome.status, outcome.reason?.text).toBe('promoted');
  });

  test('blames the latency, and not an overload, if a stable pod turns slow as the release begins', async () => {
    const change: Change = ({ ms }, { isNew, pod, age }) => {
      if (isNew) return { ms: 2.5 * ms };
      return pod === 1 && age > 890 ? { ms: 8 * ms } : null;
    };
    const { reason } = await analyse(getScenario('equal', { rps: 20, change }), 1);

    expect(reason?.metric).toContain('latency');
    expect(reason?.cause).not.toBe('overload');
  });
});

describe('an app without a path label, whose probes may or may not be counted', () => {
  const app = { exporter: 'express', countsProbes: false, rps: 5, errorRate: 0.1 } as const;

  test.each<[string, boolean, ReturnType<Change>]>([
    ['fails', true, { code: 500 }],
    ['is slow for', false, { ms: 900 }],
  ])('rolls back a version that %s half of the requests, with countsProbes: %s', async (_, countsProbes, fault) => {
    const change: Change = (_response, { isNew, random }) => (isNew && random() < 0.5 ? fault : null);

    expect((await analyse(getScenario('equal', { ...app, countsProbes, change }), 1)).reasonCode).toBe('metric-failed');
  });
});

describe('a control', () => {
  test.each([
    ['cache-warm-up', 'promoted'],
    ['fails-first-3-requests', 'promoted'],
    ['heavy-tenant-sticks', 'promoted'],
    ['jit-warm-up-and-3x-slower', 'rolled-back'],
    ['fails-first-3-requests-and-5%', 'rolled-back'],
  ])('%s ends as %s after a control', async (name, status) => {
    const outcome = await analyse(getScenario(name), 1);

    expect(outcome.status, outcome.reason?.text).toBe(status);
    expect(outcome.rechecks).toBeGreaterThan(0);
  });

  test('measures a warm-up for the next release', async () => {
    const { status, profile } = await analyse(getScenario('jit-warm-up'), 1);

    expect(status).toBe('promoted');
    // The scenario's first requests take three times as long.
    expect(profile?.warmUp?.extraLatency[0]).toBeCloseTo(2, 0);
  });

  test('is not needed if half of the requests bypass the route, whose share is measured', async () => {
    const { rechecks, profile } = await analyse(getScenario('equal-bypass-50%'), 1);

    expect({ rechecks, profile }).toEqual({ rechecks: 0, profile: { routedShare: expect.closeTo(0.5, 1) } });
  });

  test.each<[string, Change]>([
    [
      'a leak that slows each pod down with age',
      ({ ms }, { isNew, served }) => (isNew && served > 400 ? { ms: 3 * ms } : null),
    ],
    [
      'pods that stall with age, although the old version warms up too',
      chainChanges(warmUpByRequests(200), (_, { isNew, served }) => (isNew && served > 120 ? { ms: 10_000 } : null)),
    ],
  ])('does not excuse %s', async (_, change) => {
    expect((await analyse(getScenario('equal', { rps: 40, change }), 1)).status).toBe('rolled-back');
  });

  const delayFirstRequests: Change = ({ ms }, { isFresh, served }) =>
    isFresh && served < 40 ? { ms: ms + 300 } : null;

  test('does not excuse a slowdown that outlasts it', async () => {
    const change = chainChanges(
      delayFirstRequests,
      injectFault(matchEveryRequest, ({ ms }) => ({ ms: ms + 120 })),
    );
    const outcome = await analyse(getScenario('equal', { rps: 20, change }), 1);

    expect(outcome.status, outcome.reason?.text).toBe('rolled-back');
  });

  test('does not excuse the next version if it never ended', async () => {
    const earlierRelease = {
      change: ({ ms }, { isFresh }) => (isFresh ? { ms: 2 * ms } : null),
    } satisfies Partial<Scenario>;
    const outcome = await analyse(getScenario('2x-slower', { rps: 20, earlierRelease }), 1);

    expect(outcome.status, outcome.reason?.text).toBe('rolled-back');
  });
});

describe('a recheck', () => {
  test.each([
    ['404-for-all', 'rolled-back', 1],
    ['traefik/overloads-errors', 'rolled-back', 2],
    ['bot-404-sticks', 'promoted', 1],
    ['both-slow-down', 'promoted', 2],
  ])('%s ends as %s after %i rechecks', async (name, status, rechecks) => {
    const outcome = await analyse(getScenario(name), 1);

    expect(outcome.status).toBe(status);
    expect(outcome.rechecks).toBe(rechecks);
  });

  test('rolls back plain errors without a recheck', async () => {
    // With few failures, the test against stable's history can decide first, and its findings are rechecked.
    const outcome = await analyse(getScenario('500-for-5%', { rps: 200 }), 1);

    expect(outcome.status).toBe('rolled-back');
    expect(outcome.rechecks).toBe(0);
  });

  test('still rolls back a fault that appears after a dismissed finding', async () => {
    const scenario = getScenario('bot-404-sticks', {
      change: (_, { isNew, newShare, random }) => (isNew && newShare >= 0.5 && random() < 0.3 ? { code: 404 } : null),
    });
    const outcome = await analyse(scenario, 1);

    expect(outcome).toMatchObject({ status: 'rolled-back', weight: 50 });
    expect(outcome.rechecks).toBe(2);
  });

  test('rolls back a fault that a bot had hidden, once the bot has gone', async () => {
    const scenario = getScenario('equal', {
      client: { rps: 5, from: 10, seconds: 160, sticks: true, route: '/products', code: 404, ms: 5 },
      change: ({ route }, { isNew, random }) =>
        isNew && route === '/products' && random() < 0.15 ? { code: 404 } : null,
    });

    expect((await analyse(scenario, 1)).status).toBe('rolled-back');
  });

  const bot = { rps: 5, from: 10, seconds: 3600, sticks: true, route: '/search', code: 404, ms: 5 };
  test.each<[string, Partial<Scenario>]>([
    ['a bot that leaves during a later step', { client: { ...bot, seconds: 200 } }],
    ['a bot that causes two findings', { client: { ...bot, ms: 900 } }],
    ['a bot with more requests than the weight explains', { client: { ...bot, rps: 15 } }],
  ])('promotes a good release beside %s', async (_, overrides) => {
    const outcome = await analyse(getScenario('equal', overrides), 2);

    expect(outcome.status, outcome.reason?.text).toBe('promoted');
  });

  test('rolls back an overload from which the dependency needs 90s to recover', async () => {
    let overloadedAt = Number.NEGATIVE_INFINITY;
    const scenario = getScenario('equal', {
      exporter: 'traefik',
      change: (_, { newShare, age, random }) => {
        if (newShare >= 0.2) overloadedAt = age;
        return age - overloadedAt < 90 && random() < 0.3 ? { code: 500 } : null;
      },
    });

    expect(await analyse(scenario, 1)).toMatchObject({
      status: 'rolled-back',
      weight: 20,
    });
  });
});

describe('the full load', () => {
  test.each([
    [100, 'returns with the weight', 'rolled-back', true],
    [100, 'does not return', 'promoted', false],
    [40, 'does not return', 'promoted', false],
  ])('an outage at full load that lasts %is and %s ends as %s', async (seconds, _, status, followsWeight) => {
    let beganAt: number | null = null;
    const scenario = getScenario('equal', {
      exporter: 'traefik',
      change: (_, { newShare, age, random }) => {
        if (newShare > 0.9 && (followsWeight || beganAt === null)) beganAt = age;
        return beganAt !== null && age - beganAt < seconds && random() < 0.3 ? { code: 500 } : null;
      },
    });

    const outcome = await analyse(scenario, 1);

    expect(outcome.status, outcome.reason?.text).toBe(status);
  });

  test.each([
    ['most requests hang', 0.8, 1],
    ['most requests hang, and stable needs 150s to recover', 0.8, 150],
  ])('rolls back if %s at full load', async (_, share, recoverySeconds) => {
    let overloadedAt = Number.NEGATIVE_INFINITY;
    const scenario = getScenario('equal', {
      rps: 25,
      change: (_, { newShare, age, random }) => {
        if (newShare > 0.9) overloadedAt = age;
        return age - overloadedAt < recoverySeconds && random() < share ? { code: STATUS_HANGS } : null;
      },
    });

    expect((await analyse(scenario, 1)).reasonCode).toBe('metric-failed');
  });

  test('promotes a good release if most users leave at full load', async () => {
    let haveUsersLeft = false;
    const scenario = getScenario('equal', {
      exporter: 'traefik',
      rpsFactor: () => (haveUsersLeft ? 0.2 : 1),
      change: (_, { newShare }) => {
        haveUsersLeft ||= newShare > 0.9;
        return null;
      },
    });

    expect(await analyse(scenario, 1)).toMatchObject({ status: 'promoted', recheckedSymptoms: ['unanswered'] });
  });

  test('rolls back an overload that takes 30s to return after a recheck', async () => {
    let overloadedAt = Number.NEGATIVE_INFINITY;
    let relievedAt = Number.NEGATIVE_INFINITY;
    const scenario = getScenario('equal', {
      exporter: 'traefik',
      rps: 25,
      change: (_, { newShare, age, random }) => {
        if (newShare <= 0.9 && Number.isFinite(overloadedAt)) relievedAt = age;
        if (newShare > 0.9 && age - relievedAt >= 30) overloadedAt = age;
        return age - overloadedAt < 40 && random() < 0.3 ? { code: 500 } : null;
      },
    });

    expect((await analyse(scenario, 1)).reasonCode).toBe('metric-failed');
  });
});

describe('an incident on stable', () => {
  test('rolls back a canary with 20% errors after an incident on stable', async () => {
    const outcome = await analyse(buildAfterIncidentScenario(INCIDENTS['50% for 2m'], 0.2, { exporter: 'traefik' }), 2);

    expect(outcome).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-failed' });
  });

  test.each<[string, Scenario]>([
    ['a good release', buildAfterIncidentScenario(INCIDENTS['50% until the release'], 0)],
    ['the fix of a broken stable', buildAfterIncidentScenario(({ age, isNew }) => (age > 700 && !isNew ? 0.6 : 0), 0)],
    [
      'a good release during an outage',
      buildAfterIncidentScenario(({ seconds }) => (seconds > 20 && seconds < 80 ? 1 : 0), 0),
    ],
  ])('promotes %s despite an incident on stable', async (_name, scenario) => {
    expect(await analyse(scenario, 2)).toMatchObject({ status: 'promoted' });
  });
});

test('promotes a version that is the first to need a warm-up', async () => {
  const outcome = await analyse(getScenario('adds-cold-90s-second-release'), 1);

  expect(outcome.status).toBe('promoted');
});
