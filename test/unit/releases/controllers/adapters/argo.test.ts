import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { argoRolloutsController } from '../../../../../src/releases/controllers/adapters/argo/argo.ts';
import { devtronController } from '../../../../../src/releases/controllers/adapters/argo/devtron.ts';
import { EXTERNAL_CONTROLLERS } from '../../../../../src/releases/controllers/adapters/index.ts';
import {
  buildControllerSnapshot,
  buildRevisionTemplate,
  buildRolloutOwnedObject,
  describeSteeringPatches,
  NEW_REVISION,
} from './snapshots.ts';

const steps = [{ setWeight: 20 }, { pause: { duration: 30 } }, { analysis: {} }, { setWeight: 50 }, { pause: {} }];
const pauseConditions = [{ reason: 'CanaryPauseStep' }];
const PREVIEW_STATUS = { blueGreen: { activeSelector: 'old' }, pauseConditions: [{ reason: 'BlueGreenPause' }] };

const buildReplicaSet = (tag: string, readyReplicas: number) =>
  buildRolloutOwnedObject(
    'ReplicaSet',
    `web-${tag}`,
    { spec: { template: buildRevisionTemplate(tag) }, status: { readyReplicas } },
    { 'rollouts-pod-template-hash': tag },
  );

const buildBareSnapshot = (status: object, spec: object = {}, ...otherObjects: readonly KubeObject[]) =>
  buildControllerSnapshot(
    argoRolloutsController,
    buildRolloutOwnedObject('Rollout', 'web', {
      spec: { selector: {}, template: buildRevisionTemplate('new'), strategy: { canary: { steps } }, ...spec },
      status: { currentPodHash: 'new', ...status },
    }),
    buildReplicaSet('old', 3),
    buildReplicaSet('new', 1),
    ...otherObjects,
  );
const buildArgoSnapshot: typeof buildBareSnapshot = (status, ...rest) =>
  buildBareSnapshot({ phase: 'Progressing', stableRS: 'old', ...status }, ...rest);
const buildDevtronSnapshot: typeof buildBareSnapshot = (status, ...rest) =>
  buildBareSnapshot({ canary: { stableRS: 'old' }, ...status }, ...rest);
const buildProgressingStatus = (reason: string, message: string) => ({
  conditions: [{ type: 'Progressing', reason, message }],
});

describe('Argo Rollouts', () => {
  test.each([
    [
      'ignores an abort of the previous release',
      buildArgoSnapshot({ currentPodHash: 'old', abort: true }),
      { phase: 'unnoticed' },
    ],
    [
      'a timed pause is not an approval, and the weight comes from the pod counts',
      buildArgoSnapshot({ currentStepIndex: 1, pauseConditions }),
      { stepIndex: 0, wait: null, weight: 2_500 },
    ],
    [
      'a weight does not count while its pods are starting',
      buildArgoSnapshot({ currentStepIndex: 3 }),
      { stepIndex: 0 },
    ],
    [
      'an indefinite pause is an approval',
      buildArgoSnapshot({ currentStepIndex: 4, pauseConditions }),
      { stepIndex: 1, wait: 'approval' },
    ],
    [
      'an abort is not finished while the canary has traffic',
      buildArgoSnapshot({ abort: true }),
      { phase: 'returning', reason: { code: 'aborted-by-user' } },
    ],
    [
      'an exceeded progress deadline means stuck',
      buildArgoSnapshot(buildProgressingStatus('ProgressDeadlineExceeded', 'late')),
      { phase: 'stuck' },
    ],
    [
      'a new stable that is not healthy yet means promoting',
      buildArgoSnapshot({ stableRS: 'new' }),
      { phase: 'promoting' },
    ],
    [
      'weights are relative to maxTrafficWeight',
      buildArgoSnapshot(
        { canary: { weights: { canary: { weight: 20 } } } },
        { strategy: { canary: { steps, trafficRouting: { maxTrafficWeight: 1000 } } } },
      ),
      { weight: 200 },
    ],
    [
      'a blue-green preview has no traffic, and waits for approval without auto-promotion',
      buildArgoSnapshot(PREVIEW_STATUS, { strategy: { blueGreen: { autoPromotionEnabled: false } } }),
      { phase: 'stepping', stepIndex: 0, weight: 0, wait: 'approval' },
    ],
    [
      'a blue-green abort is not finished while the active Service selects the new pods',
      buildArgoSnapshot({ abort: true, blueGreen: { activeSelector: 'new' } }, { strategy: { blueGreen: {} } }),
      { phase: 'returning', weight: 10_000 },
    ],
    [
      'does not quote the metrics provider’s response',
      buildArgoSnapshot({
        abort: true,
        ...buildProgressingStatus(
          'RolloutAborted',
          'Rollout aborted update to revision 3: Metric "m" assessed Error: "Error Message: key hunter2"',
        ),
      }),
      { reason: { code: 'engine-failed', text: 'Argo Rollouts: Metric "m" assessed Error' } },
    ],
  ])('reads the progress of an Argo Rollout: %s', (_, snapshot, expected) =>
    expect(argoRolloutsController.read(snapshot, NEW_REVISION)).toMatchObject(expected),
  );

  test('`resume` advances to the next step after an inconclusive analysis', () => {
    const status = {
      currentStepIndex: 2,
      pauseConditions: [{ reason: 'InconclusiveAnalysisRun' }],
      canary: { currentStepAnalysisRunStatus: { status: 'Inconclusive' } },
    };
    expect(describeSteeringPatches(argoRolloutsController.planCommand(buildArgoSnapshot(status), 'resume'))).toContain(
      'status: /status/currentStepIndex=3',
    );
  });

  const buildRoutedSpec = (canary: object, trafficRouting: object = {}) => ({
    strategy: { canary: { steps, trafficRouting, ...canary } },
  });

  test.each([
    [{ plugins: { 'argoproj-labs/gatewayAPI': { httpRoutes: [{ name: 'edge' }] } } }],
    [{ plugins: { 'argoproj-labs/gatewayAPI': { grpcRoute: 'edge' } } }],
    [{ plugins: { 'argoproj-labs/gatewayAPI': { grpcRoutes: [{ name: 'edge' }] } } }],
    [{ istio: { virtualServices: [{ name: 'edge' }] } }],
    [{ nginx: { stableIngresses: ['edge'] } }],
    [{ alb: { ingresses: ['edge'] } }],
  ])('finds the route name in the trafficRouting %j', (routing) =>
    expect(argoRolloutsController.getRoutePlaceholder(buildArgoSnapshot({}, buildRoutedSpec({}, routing)))).toBe(
      'edge',
    ),
  );

  test.each([
    ['ping', {}, { alb: {} }, ['a', 'b']],
    [undefined, {}, { istio: {} }, ['b', 'a']],
    ['ping', { stableService: 's', canaryService: 'c' }, { alb: {} }, ['a', 'b']],
    ['ping', { stableService: 's', canaryService: 'c' }, { istio: {} }, ['s', 'c']],
  ])(
    'with `stablePingPong: %s`, Services %j and routing %j, stable and canary are %j',
    (stablePingPong, fixedServices, routing, services) => {
      const pingPong = { pingService: 'a', pongService: 'b' };
      const { stable, canary } = argoRolloutsController.readVersions(
        buildArgoSnapshot({ canary: { stablePingPong } }, buildRoutedSpec({ pingPong, ...fixedServices }, routing)),
      );
      expect([stable.service, canary.service]).toEqual(services);
    },
  );

  test.each([
    [[{ weight: 20 }, { weight: 30 }], 2_000],
    [[], 0],
  ])("counts only the canary's weight in an experiment with the destinations %j", (additional, weight) => {
    const templates = [
      { specRef: 'canary', weight: 20 },
      { specRef: 'stable', weight: 30 },
    ];
    const status = { canary: { weights: { canary: { weight: 0 }, additional } } };
    expect(
      argoRolloutsController.read(
        buildArgoSnapshot(status, buildRoutedSpec({ steps: [{ experiment: { templates } }] })),
        NEW_REVISION,
      ).weight,
    ).toBe(weight);
  });

  test.each([
    [false, { phase: 'returning', weight: null }],
    [true, { phase: 'rolled-back', weight: 0 }],
    [undefined, { phase: 'rolled-back', weight: 0 }],
  ])('reads an aborted Rollout whose weights have `verified: %s` as %j', (verified, expected) => {
    const status = { abort: true, canary: { weights: { canary: { weight: 0 }, verified } } };
    expect(argoRolloutsController.read(buildArgoSnapshot(status, buildRoutedSpec({})), NEW_REVISION)).toMatchObject(
      expected,
    );
  });

  test.each([
    [2, 'promoting', false],
    [1, 'returning', true],
  ])('with a rollback window of %d, an aborted return to two revisions ago is %s', (revisions, phase, canAbort) => {
    const sets = ['new', 'between', 'old'].map((tag, day) => {
      const replicaSet = buildReplicaSet(tag, 1);
      return {
        ...replicaSet,
        metadata: { ...replicaSet.metadata, creationTimestamp: `2026-01-0${day + 1}T00:00:00Z` },
      };
    });
    const snapshot = buildControllerSnapshot(
      argoRolloutsController,
      buildArgoSnapshot({ abort: true }, { rollbackWindow: { revisions } }).object,
      ...sets,
    );
    expect([
      argoRolloutsController.read(snapshot, NEW_REVISION).phase,
      argoRolloutsController.planCommand(snapshot, 'abort').ok,
    ]).toEqual([phase, canAbort]);
  });

  test('rejects `abort` after a full promotion, because Argo Rollouts would ignore it', () =>
    expect(
      describeSteeringPatches(argoRolloutsController.planCommand(buildArgoSnapshot({ promoteFull: true }), 'abort')),
    ).toMatch(/cannot be stopped/));

  test('reports a `workloadRef` Deployment that runs its own pods', () => {
    const snapshot = buildArgoSnapshot(
      {},
      { workloadRef: { kind: 'Deployment', name: 'app' } },
      buildRolloutOwnedObject('Deployment', 'app', { spec: { replicas: 2 } }),
    );
    expect(argoRolloutsController.checkCanStart(snapshot)).toMatchObject([{ rule: 'argo-workload-ref-pods' }]);
  });
});

describe("Devtron's fork of Argo Rollouts", () => {
  test('distinguishes a Devtron Rollout from an Argo Rollout by its status', () => {
    const findController = (rollout: KubeObject) =>
      EXTERNAL_CONTROLLERS.find((controller) => controller.kind.kind === rollout.kind && controller.owns(rollout));
    expect([findController(buildDevtronSnapshot({}).object), findController(buildArgoSnapshot({}).object)]).toEqual([
      devtronController,
      argoRolloutsController,
    ]);
  });

  test.each([
    [{ canary: { stableRS: 'new' }, replicas: 2 }, { canary: { steps } }, 'promoting'],
    [{ canary: { stableRS: 'new' } }, { canary: {} }, 'promoted'],
    [{ blueGreen: { activeSelector: 'new' }, replicas: 2 }, { blueGreen: {} }, 'promoted'],
    [{ recreate: { currentRS: 'new' } }, { recreate: {} }, 'promoted'],
  ])('without `status.phase`, reads the status %j with the strategy %j as %s', (status, strategy, phase) =>
    expect(
      devtronController.read(
        buildDevtronSnapshot({ updatedReplicas: 1, availableReplicas: 1, ...status }, { strategy }),
        NEW_REVISION,
      ).phase,
    ).toBe(phase),
  );

  test('takes the failed metric from the AnalysisRun, and shows only numeric measurements', () => {
    const metricResults = [
      { name: 'body', phase: 'Successful', measurements: [{ value: '{"key":"hunter2"}' }] },
      { name: 'success', phase: 'Failed', failed: 1, measurements: [{ value: '[0.5]' }] },
    ];
    const progress = devtronController.read(
      buildDevtronSnapshot(
        { abort: true },
        {},
        buildRolloutOwnedObject('AnalysisRun', 'run', { status: { metricResults } }),
      ),
      NEW_REVISION,
    );
    expect(progress).toMatchObject({ reason: { metric: 'success' }, checks: [{ verdict: 'pending' }, { value: 0.5 }] });
    expect(JSON.stringify(progress)).not.toContain('hunter2');
  });

  test('patches a Devtron Rollout without the status subresource, and cannot abort blue-green', () => {
    expect(describeSteeringPatches(devtronController.planCommand(buildDevtronSnapshot({}), 'abort'))).toEqual([
      'object: /status/abort=true',
    ]);
    expect(describeSteeringPatches(devtronController.planCommand(buildDevtronSnapshot({}), 'promote'))).toEqual([
      'object: /status/currentStepIndex=5',
    ]);
    expect(
      describeSteeringPatches(
        devtronController.planCommand(buildDevtronSnapshot({}, { strategy: { blueGreen: {} } }), 'abort'),
      ),
    ).toMatch(/only with the canary/);
  });
});
