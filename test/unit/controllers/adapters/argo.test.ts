import { describe, expect, test } from 'vitest';
import { argoRolloutsController } from '../../../../src/controllers/adapters/argo/argo.ts';
import { devtronController } from '../../../../src/controllers/adapters/argo/devtron.ts';
import { EXTERNAL_CONTROLLERS } from '../../../../src/controllers/adapters/index.ts';
import type { KubeObject } from '../../../../src/kube/objects/objects.ts';
import { changesOf, lookAt, NEW, object, template } from './snapshots.ts';

const steps = [{ setWeight: 20 }, { pause: { duration: 30 } }, { analysis: {} }, { setWeight: 50 }, { pause: {} }];
const pauseConditions = [{ reason: 'CanaryPauseStep' }];

const replicaSet = (tag: string, readyReplicas: number) =>
  object(
    'ReplicaSet',
    `web-${tag}`,
    { spec: { template: template(tag) }, status: { readyReplicas } },
    { 'rollouts-pod-template-hash': tag },
  );

const bare = (status: object, spec: object = {}, ...more: readonly KubeObject[]) =>
  lookAt(
    argoRolloutsController,
    object('Rollout', 'web', {
      spec: { selector: {}, template: template('new'), strategy: { canary: { steps } }, ...spec },
      status: { currentPodHash: 'new', ...status },
    }),
    replicaSet('old', 3),
    replicaSet('new', 1),
    ...more,
  );
const snapshot: typeof bare = (status, ...rest) => bare({ phase: 'Progressing', stableRS: 'old', ...status }, ...rest);
const fork: typeof bare = (status, ...rest) => bare({ canary: { stableRS: 'old' }, ...status }, ...rest);
const said = (reason: string, message: string) => ({ conditions: [{ type: 'Progressing', reason, message }] });

describe('Argo Rollouts', () => {
  test.each([
    [
      'an abort of the release before is not ours',
      snapshot({ currentPodHash: 'old', abort: true }),
      { phase: 'unnoticed' },
    ],
    [
      'a timed pause waits for nobody, and pods are the share',
      snapshot({ currentStepIndex: 1, pauseConditions }),
      { step: 0, wait: null, weight: 2_500 },
    ],
    ['a weight is not in force while its pods start', snapshot({ currentStepIndex: 3 }), { step: 0 }],
    [
      'a pause without an end is an approval',
      snapshot({ currentStepIndex: 4, pauseConditions }),
      { step: 1, wait: 'approval' },
    ],
    [
      'an abort is not over while the canary has users',
      snapshot({ abort: true }),
      { phase: 'returning', reason: { code: 'aborted-by-user' } },
    ],
    ['pods that never start are stuck', snapshot(said('ProgressDeadlineExceeded', 'late')), { phase: 'stuck' }],
    ['stable that is not healthy yet is being promoted', snapshot({ stableRS: 'new' }), { phase: 'promoting' }],
    [
      'a weight is a part of maxTrafficWeight',
      snapshot(
        { canary: { weights: { canary: { weight: 20 } } } },
        { strategy: { canary: { steps, trafficRouting: { maxTrafficWeight: 1000 } } } },
      ),
      { weight: 200 },
    ],
    [
      'what a store answered is not quoted',
      snapshot({
        abort: true,
        ...said(
          'RolloutAborted',
          'Rollout aborted update to revision 3: Metric "m" assessed Error: "Error Message: key hunter2"',
        ),
      }),
      { reason: { code: 'engine-failed', text: 'Argo Rollouts: Metric "m" assessed Error' } },
    ],
  ])('%s', (_, seen, standing) => expect(argoRolloutsController.read(seen, NEW)).toMatchObject(standing));

  test('an inconclusive analysis is left for the next step by `resume`', () => {
    const status = {
      currentStepIndex: 2,
      pauseConditions: [{ reason: 'InconclusiveAnalysisRun' }],
      canary: { currentStepAnalysisRunStatus: { status: 'Inconclusive' } },
    };
    expect(changesOf(argoRolloutsController.steer(snapshot(status), 'resume'))).toContain(
      'status: /status/currentStepIndex=3',
    );
  });

  const routed = (canary: object, trafficRouting: object = {}) => ({
    strategy: { canary: { steps, trafficRouting, ...canary } },
  });

  test.each([
    [{ plugins: { 'argoproj-labs/gatewayAPI': { httpRoutes: [{ name: 'edge' }] } } }],
    [{ plugins: { 'argoproj-labs/gatewayAPI': { grpcRoute: 'edge' } } }],
    [{ plugins: { 'argoproj-labs/gatewayAPI': { grpcRoutes: [{ name: 'edge' }] } } }],
    [{ istio: { virtualServices: [{ name: 'edge' }] } }],
    [{ nginx: { stableIngresses: ['edge'] } }],
    [{ alb: { ingresses: ['edge'] } }],
  ])('finds the route of %j', (routing) =>
    expect(argoRolloutsController.route(snapshot({}, routed({}, routing)))).toBe('edge'),
  );

  test.each([
    ['ping', {}, { alb: {} }, ['a', 'b']],
    [undefined, {}, { istio: {} }, ['b', 'a']],
    ['ping', { stableService: 's', canaryService: 'c' }, { alb: {} }, ['a', 'b']],
    ['ping', { stableService: 's', canaryService: 'c' }, { istio: {} }, ['s', 'c']],
  ])('with `stablePingPong: %s`, %j and %j the Services are %j', (stablePingPong, fixed, routing, services) => {
    const pingPong = { pingService: 'a', pongService: 'b' };
    const { stable, canary } = argoRolloutsController.arms(
      snapshot({ canary: { stablePingPong } }, routed({ pingPong, ...fixed }, routing)),
    );
    expect([stable.service, canary.service]).toEqual(services);
  });

  test.each([
    [[{ weight: 20 }, { weight: 30 }], 2_000],
    [[], 0],
  ])("an experiment with the destinations %j counts the new version's share", (additional, weight) => {
    const templates = [
      { specRef: 'canary', weight: 20 },
      { specRef: 'stable', weight: 30 },
    ];
    const status = { canary: { weights: { canary: { weight: 0 }, additional } } };
    expect(
      argoRolloutsController.read(snapshot(status, routed({ steps: [{ experiment: { templates } }] })), NEW).weight,
    ).toBe(weight);
  });

  test.each([
    [false, { phase: 'returning', weight: null }],
    [true, { phase: 'rolled-back', weight: 0 }],
    [undefined, { phase: 'rolled-back', weight: 0 }],
  ])('an abort whose weight has `verified: %s` is %j', (verified, standing) => {
    const status = { abort: true, canary: { weights: { canary: { weight: 0 }, verified } } };
    expect(argoRolloutsController.read(snapshot(status, routed({})), NEW)).toMatchObject(standing);
  });

  test.each([
    [2, 'promoting', false],
    [1, 'returning', true],
  ])('two revisions back with a rollback window of %d, an aborted release is %s', (revisions, phase, canAbort) => {
    const sets = ['new', 'between', 'old'].map((tag, day) => {
      const one = replicaSet(tag, 1);
      return { ...one, metadata: { ...one.metadata, creationTimestamp: `2026-01-0${day + 1}T00:00:00Z` } };
    });
    const seen = lookAt(
      argoRolloutsController,
      snapshot({ abort: true }, { rollbackWindow: { revisions } }).object,
      ...sets,
    );
    expect([argoRolloutsController.read(seen, NEW).phase, argoRolloutsController.steer(seen, 'abort').ok]).toEqual([
      phase,
      canAbort,
    ]);
  });

  test('an abort after a full promotion is refused, because it would be dropped', () =>
    expect(changesOf(argoRolloutsController.steer(snapshot({ promoteFull: true }), 'abort'))).toMatch(
      /cannot be stopped/,
    ));

  test('a referenced Deployment with pods of its own gets no image', () => {
    const seen = snapshot(
      {},
      { workloadRef: { kind: 'Deployment', name: 'app' } },
      object('Deployment', 'app', { spec: { replicas: 2 } }),
    );
    expect(argoRolloutsController.obstacles(seen)).toMatchObject([{ rule: 'argo-workload-ref-pods' }]);
  });
});

describe("Devtron's fork", () => {
  test('is told from its origin by its status', () => {
    const ownerOf = (one: KubeObject) =>
      EXTERNAL_CONTROLLERS.find((controller) => controller.kind.kind === one.kind && controller.owns(one));
    expect([ownerOf(fork({}).object), ownerOf(snapshot({}).object)]).toEqual([
      devtronController,
      argoRolloutsController,
    ]);
  });

  test.each([
    [{ canary: { stableRS: 'new' }, replicas: 2 }, { canary: { steps } }, 'promoting'],
    [{ canary: { stableRS: 'new' } }, { canary: {} }, 'promoted'],
    [{ blueGreen: { activeSelector: 'new' }, replicas: 2 }, { blueGreen: {} }, 'promoted'],
    [{ recreate: { currentRS: 'new' } }, { recreate: {} }, 'promoted'],
  ])('without a phase, %j of %j is %s', (status, strategy, phase) =>
    expect(
      devtronController.read(fork({ updatedReplicas: 1, availableReplicas: 1, ...status }, { strategy }), NEW).phase,
    ).toBe(phase),
  );

  test('has its reason in the analysis run, of which only numbers are shown', () => {
    const metricResults = [
      { name: 'body', phase: 'Successful', measurements: [{ value: '{"key":"hunter2"}' }] },
      { name: 'success', phase: 'Failed', failed: 1, measurements: [{ value: '[0.5]' }] },
    ];
    const standing = devtronController.read(
      fork({ abort: true }, {}, object('AnalysisRun', 'run', { status: { metricResults } })),
      NEW,
    );
    expect(standing).toMatchObject({ reason: { metric: 'success' }, checks: [{ verdict: 'pending' }, { value: 0.5 }] });
    expect(JSON.stringify(standing)).not.toContain('hunter2');
  });

  test('is steered on the object itself, and cannot abort blue-green', () => {
    expect(changesOf(devtronController.steer(fork({}), 'abort'))).toEqual(['object: /status/abort=true']);
    expect(changesOf(devtronController.steer(fork({}), 'promote'))).toEqual(['object: /status/currentStepIndex=5']);
    expect(changesOf(devtronController.steer(fork({}, { strategy: { blueGreen: {} } }), 'abort'))).toMatch(
      /only with the canary/,
    );
  });
});
