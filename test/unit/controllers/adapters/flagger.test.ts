import { describe, expect, test } from 'vitest';
import { flaggerController } from '../../../../src/controllers/adapters/flagger/flagger.ts';
import { changesOf, lookAt, NEW, object, template } from './snapshots.ts';

const [BEFORE, LATER] = ['2026-01-01T10:00:00Z', '2026-01-01T11:00:00Z'];
const analysis = {
  threshold: 3,
  stepWeights: [20, 50],
  metrics: [{ name: 'request-duration', threshold: 500 }],
  webhooks: [{ name: 'gate', type: 'confirm-promotion' }, { name: 'load' }],
};

const deployment = (name: string, tag: string, ready: number) =>
  object('Deployment', name, {
    spec: { replicas: 1, template: template(tag) },
    status: {
      observedGeneration: 1,
      replicas: 1,
      updatedReplicas: ready,
      readyReplicas: ready,
      availableReplicas: ready,
    },
  });

const snapshot = (
  phase: string,
  { spec = {}, status = {}, target = 'new', primary = 'old', ready = 1, turn = LATER, event = '', at = LATER } = {},
) =>
  lookAt(
    flaggerController,
    object('Canary', 'web', {
      spec: { targetRef: { kind: 'Deployment', name: 'web' }, analysis, ...spec },
      status: { phase, lastAppliedSpec: 'after', conditions: [{ type: 'Promoted', lastUpdateTime: turn }], ...status },
    }),
    deployment('web', target, 1),
    deployment('web-primary', primary, ready),
    ...(event === '' ? [] : [object('Event', 'e', { message: event, lastTimestamp: at })]),
  );

describe('Flagger', () => {
  test.each([
    ['the success of the release before is not ours', snapshot('Succeeded'), { phase: 'unnoticed' }],
    ['nor is its failure, with our hash beside it', snapshot('Failed', { turn: BEFORE }), { phase: 'unnoticed' }],
    ['nor are its steps', snapshot('Progressing', { status: { lastAppliedSpec: 'before' } }), { phase: 'unnoticed' }],
    ['at its last gate users stay on the canary', snapshot('WaitingPromotion'), { weight: 5_000, wait: 'approval' }],
    ['Succeeded waits for the primary', snapshot('Succeeded', { primary: 'new', ready: 0 }), { phase: 'promoting' }],
    ['Succeeded after an undo is no promotion', snapshot('Succeeded', { target: 'old' }), { phase: 'superseded' }],
    [
      'what was promoted stays so during the next release',
      snapshot('Progressing', { target: 'next', primary: 'new' }),
      { phase: 'promoted' },
    ],
    [
      'a failed promotion is no rollback',
      snapshot('Failed', { primary: 'new', status: { canaryWeight: 100 } }),
      { phase: 'stuck', weight: 10_000 },
    ],
  ])('%s', (_, seen, standing) => expect(flaggerController.read(seen, NEW)).toMatchObject(standing));

  test.each([
    ['Halt web.shop advancement request duration 1.2s > 500ms', 'metric-failed', 'request duration 1.2s > 500ms'],
    [
      'Halt web.shop advancement external check load failed token=hunter2',
      'engine-failed',
      'external check load failed',
    ],
    [
      'Error building client for https://me:hunter2@store/ now',
      'engine-failed',
      'Error building client for (URL omitted) now',
    ],
    [
      'canary deployment web.shop not ready: deadline',
      'canary-not-ready',
      'canary deployment web.shop not ready: deadline',
    ],
  ])('gives its reason without addresses and answers: %s', (event, code, text) =>
    expect(flaggerController.read(snapshot('Failed', { event }), NEW).reason).toMatchObject({
      code,
      text: `Flagger: ${text}`,
    }),
  );

  test.each([
    [undefined, null],
    ['kubernetes', 0],
    ['istio', 10_000],
  ])('after the last iteration with the provider %s the weight is %s', (provider, weight) => {
    const seen = snapshot('Progressing', {
      spec: { provider, analysis: { iterations: 3 } },
      status: { iterations: 4 },
    });
    expect(flaggerController.read(seen, NEW)).toMatchObject({ phase: 'stepping', weight });
  });

  test.each([
    [{ maxWeight: 50 }, ['error']],
    [{ stepWeights: [0, 50] }, ['error']],
    [{ stepWeights: [20, 20, 50] }, ['error']],
    [{ stepWeights: [20, 100, 100] }, []],
    [{ stepWeights: [20, 20], stepWeight: 10 }, []],
    [{ maxWeight: 50, iterations: 3 }, []],
  ])('an analysis of %j, which may never advance, has the findings %j', (analysis, severities) => {
    const findings = flaggerController.obstacles(snapshot('Succeeded', { spec: { provider: 'istio', analysis } }));
    expect(findings.map(({ severity }) => severity)).toEqual(severities);
  });

  test('an Event of an earlier release is no reason', () =>
    expect(flaggerController.read(snapshot('Failed', { event: 'old', at: BEFORE }), NEW).reason?.text).toContain(
      'no readable Event',
    ));

  test.each([
    [{ analysis: { stepWeight: 20, maxWeight: 50, interval: '1m30s' } }, '2000/90 4000/90 6000/90'],
    [{ analysis: undefined, canaryAnalysis: { stepWeight: 60, interval: '1s' } }, '6000/10 10000/10'],
    [{ provider: 'kubernetes' }, '0/600'],
  ])('takes the steps of %j', (spec, steps) =>
    expect(
      flaggerController
        .steps(snapshot('', { spec }))
        .map((one) => `${one.weight}/${one.intervalMs / 1000}`)
        .join(' '),
    ).toBe(steps),
  );

  test.each([
    ['Promoting', 'abort', /cannot abort a promotion/],
    ['Waiting', 'abort', /before its analysis/],
    ['WaitingPromotion', 'resume', /confirm-promotion webhook \(gate\)/],
  ] as const)('in %s it cannot %s, and says so', (phase, command, why) =>
    expect(changesOf(flaggerController.steer(snapshot(phase), command))).toMatch(why),
  );

  test('an abort lifts a pause, after the count is set', () =>
    expect(changesOf(flaggerController.steer(snapshot('Progressing', { spec: { suspend: true } }), 'abort'))).toEqual([
      'status: /status/failedChecks=3',
      'object: /spec/suspend=false',
    ]));

  test.each([
    ['controller-not-ready', snapshot('Initializing')],
    ['flagger-failed-promotion', snapshot('Failed', { status: { canaryWeight: 100 } })],
  ])('no image is written while its target has all users (%s)', (rule, seen) =>
    expect(flaggerController.obstacles(seen)).toMatchObject([{ severity: 'error', rule }]),
  );
});
