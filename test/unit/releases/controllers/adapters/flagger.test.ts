import { describe, expect, test } from 'vitest';
import { flaggerController } from '../../../../../src/releases/controllers/adapters/flagger/flagger.ts';
import {
  buildControllerSnapshot,
  buildRevisionTemplate,
  buildRolloutOwnedObject,
  describeSteeringPatches,
  NEW_REVISION,
} from './snapshots.ts';

const [BEFORE, LATER] = ['2026-01-01T10:00:00Z', '2026-01-01T11:00:00Z'];
const analysis = {
  threshold: 3,
  stepWeights: [20, 50],
  metrics: [{ name: 'request-duration', threshold: 500 }],
  webhooks: [{ name: 'gate', type: 'confirm-promotion' }, { name: 'load' }],
};

const buildDeployment = (name: string, tag: string, ready: number) =>
  buildRolloutOwnedObject('Deployment', name, {
    spec: { replicas: 1, template: buildRevisionTemplate(tag) },
    status: {
      observedGeneration: 1,
      replicas: 1,
      updatedReplicas: ready,
      readyReplicas: ready,
      availableReplicas: ready,
    },
  });

const buildFlaggerSnapshot = (
  phase: string,
  { spec = {}, status = {}, target = 'new', primary = 'old', ready = 1, turn = LATER, event = '', at = LATER } = {},
) =>
  buildControllerSnapshot(
    flaggerController,
    buildRolloutOwnedObject('Canary', 'web', {
      spec: { targetRef: { kind: 'Deployment', name: 'web' }, analysis, ...spec },
      status: { phase, lastAppliedSpec: 'after', conditions: [{ type: 'Promoted', lastUpdateTime: turn }], ...status },
    }),
    buildDeployment('web', target, 1),
    buildDeployment('web-primary', primary, ready),
    ...(event === '' ? [] : [buildRolloutOwnedObject('Event', 'e', { message: event, lastTimestamp: at })]),
  );

describe('Flagger', () => {
  test.each([
    ['ignores the previous release’s success', buildFlaggerSnapshot('Succeeded'), { phase: 'unnoticed' }],
    [
      'ignores the previous release’s failure, even with this release’s hash',
      buildFlaggerSnapshot('Failed', { turn: BEFORE }),
      { phase: 'unnoticed' },
    ],
    [
      'ignores the previous release’s steps',
      buildFlaggerSnapshot('Progressing', { status: { lastAppliedSpec: 'before' } }),
      { phase: 'unnoticed' },
    ],
    [
      'the canary keeps its weight during WaitingPromotion',
      buildFlaggerSnapshot('WaitingPromotion'),
      { weight: 5_000, wait: 'approval' },
    ],
    [
      'Succeeded waits until the primary is ready',
      buildFlaggerSnapshot('Succeeded', { primary: 'new', ready: 0 }),
      { phase: 'promoting' },
    ],
    [
      'Succeeded after an undo is not a promotion',
      buildFlaggerSnapshot('Succeeded', { target: 'old' }),
      { phase: 'superseded' },
    ],
    [
      'a promoted release stays promoted during the next release',
      buildFlaggerSnapshot('Progressing', { target: 'next', primary: 'new' }),
      { phase: 'promoted' },
    ],
    [
      'a failed promotion is not a rollback',
      buildFlaggerSnapshot('Failed', { primary: 'new', status: { canaryWeight: 100 } }),
      { phase: 'stuck', weight: 10_000 },
    ],
  ])('reads the progress of a Flagger Canary: %s', (_, snapshot, expected) =>
    expect(flaggerController.read(snapshot, NEW_REVISION)).toMatchObject(expected),
  );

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
  ])('takes the failure reason from an Event, without URLs or response bodies: %s', (event, code, text) =>
    expect(flaggerController.read(buildFlaggerSnapshot('Failed', { event }), NEW_REVISION).reason).toMatchObject({
      code,
      text: `Flagger: ${text}`,
    }),
  );

  test.each([
    [undefined, null],
    ['kubernetes', 0],
    ['istio', 10_000],
  ])('after the last iteration with the provider %s, reports the weight %s', (provider, weight) => {
    const snapshot = buildFlaggerSnapshot('Progressing', {
      spec: { provider, analysis: { iterations: 3 } },
      status: { iterations: 4 },
    });
    expect(flaggerController.read(snapshot, NEW_REVISION)).toMatchObject({ phase: 'stepping', weight });
  });

  test.each([
    [{ maxWeight: 50 }, ['error']],
    [{ stepWeights: [0, 50] }, ['error']],
    [{ stepWeights: [20, 20, 50] }, ['error']],
    [{ stepWeights: [20, 100, 100] }, []],
    [{ stepWeights: [20, 20], stepWeight: 10 }, []],
    [{ maxWeight: 50, iterations: 3 }, []],
  ])('checks whether the analysis %j can advance, and reports %j', (analysis, severities) => {
    const findings = flaggerController.checkCanStart(
      buildFlaggerSnapshot('Succeeded', { spec: { provider: 'istio', analysis } }),
    );
    expect(findings).toMatchObject(severities.map((severity) => ({ rule: 'flagger-never-finishes', severity })));
  });

  test('ignores an Event of an earlier release as the failure reason', () =>
    expect(
      flaggerController.read(buildFlaggerSnapshot('Failed', { event: 'old', at: BEFORE }), NEW_REVISION).reason?.text,
    ).toContain('no readable Event'));

  test.each([
    [{ analysis: { stepWeight: 20, maxWeight: 50, interval: '1m30s' } }, '2000/90 4000/90 6000/90'],
    [{ analysis: undefined, canaryAnalysis: { stepWeight: 60, interval: '1s' } }, '6000/10 10000/10'],
    [{ provider: 'kubernetes' }, '0/600'],
  ])('derives the steps from the Canary spec %j', (spec, steps) =>
    expect(
      flaggerController
        .listSteps(buildFlaggerSnapshot('', { spec }))
        .map((step) => `${step.weight}/${step.intervalMs / 1000}`)
        .join(' '),
    ).toBe(steps),
  );

  test.each([
    ['Promoting', 'abort', /cannot abort a promotion/],
    ['Waiting', 'abort', /before its analysis/],
    ['WaitingPromotion', 'resume', /confirm-promotion webhook \(gate\)/],
  ] as const)('in the phase %s, rejects `%s` and explains why', (phase, command, expectedMessage) =>
    expect(describeSteeringPatches(flaggerController.planCommand(buildFlaggerSnapshot(phase), command))).toMatch(
      expectedMessage,
    ),
  );

  test('`abort` sets failedChecks to the threshold, then resumes a suspended Canary', () =>
    expect(
      describeSteeringPatches(
        flaggerController.planCommand(buildFlaggerSnapshot('Progressing', { spec: { suspend: true } }), 'abort'),
      ),
    ).toEqual(['status: /status/failedChecks=3', 'object: /spec/suspend=false']));

  test.each([
    ['controller-not-ready', buildFlaggerSnapshot('Initializing')],
    ['flagger-failed-promotion', buildFlaggerSnapshot('Failed', { status: { canaryWeight: 100 } })],
  ])("rejects a release while the Canary's target Deployment has all traffic (%s)", (rule, snapshot) =>
    expect(flaggerController.checkCanStart(snapshot)).toMatchObject([{ severity: 'error', rule }]),
  );
});
