import { expect, test } from 'vitest';
import { flaggerController } from '../../../../../src/releases/controllers/adapters/flagger/flagger.ts';
import { buildControllerSnapshot, buildRolloutOwnedObject, NEW_REVISION } from './snapshots.ts';

const [BEFORE, LATER] = ['2026-01-01T10:00:00Z', '2026-01-01T11:00:00Z'];

const buildSnapshot = ({ turn = BEFORE, primary = 'old', promotion = '1', ready = 1, reason = '', ...status }) => {
  const buildDeployment = (name: string, tag: string) => {
    const spec = { containers: [{ name: 'web', image: `web:${tag}` }] };
    const counts = { replicas: 1, updatedReplicas: ready, readyReplicas: ready, availableReplicas: ready };
    return buildRolloutOwnedObject('Deployment', name, {
      spec: { replicas: 1, template: { metadata: { annotations: { 'flagger-id': promotion } }, spec } },
      status: { ...counts, observedGeneration: 1, conditions: [{ type: 'Progressing', reason }] },
    });
  };
  const conditions = [{ type: 'Promoted', lastUpdateTime: turn }];
  const canary = buildRolloutOwnedObject('Canary', 'web', {
    spec: { targetRef: { kind: 'Deployment', name: 'web' }, analysis: { stepWeights: [20, 50] } },
    status: { phase: 'Failed', lastAppliedSpec: 'a', lastTransitionTime: BEFORE, conditions, ...status },
  });
  return buildControllerSnapshot(
    flaggerController,
    canary,
    buildDeployment('web', 'new'),
    buildDeployment('web-primary', primary),
  );
};

const readPhase = (state: object, wasAlreadyApplied: boolean, initialState = {}) => {
  const initialStatus = flaggerController.readBaseline(buildSnapshot(initialState));
  const revision = { ...NEW_REVISION, annotationValue: null, initialStatus, wasAlreadyApplied };
  return flaggerController.read(buildSnapshot(state), revision).phase;
};

test.each([
  [{}, 'unnoticed', 'unnoticed'],
  [{ turn: LATER, lastAppliedSpec: 'b' }, 'rolled-back', 'rolled-back'],
  [{ turn: LATER }, 'unnoticed', 'rolled-back'],
  [{ lastTransitionTime: LATER }, 'unnoticed', 'rolled-back'],
  [{ lastTransitionTime: LATER, lastAppliedSpec: 'b' }, 'unnoticed', 'unnoticed'],
  [{ phase: 'Waiting' }, 'starting', 'starting'],
  [{ phase: 'Progressing', canaryWeight: 20 }, 'unnoticed', 'stepping'],
])(
  'a Failed Canary that changes by %j is %s for a written template, and %s for a joined one',
  (state, written, joined) => expect([readPhase(state, false), readPhase(state, true)]).toEqual([written, joined]),
);

const REVERTED = { lastPromotedSpec: 'a', lastTransitionTime: LATER };

test.each<[string, string, object, object?]>([
  ['a config change in analysis', 'stepping', { phase: 'Progressing', canaryWeight: 20 }],
  ['a failed variable change', 'rolled-back', { ...REVERTED, lastPromotedSpec: 'b' }],
  ['a failed ConfigMap change', 'rolled-back', { ...REVERTED, trackedConfigs: { 'configmap/web': '1' } }],
  ['a failure after the job joined', 'rolled-back', { ...REVERTED, turn: LATER }],
  ['a reverted template', 'promoted', REVERTED],
  ['a promotion before a later failure', 'promoted', { promotion: '2', turn: LATER }],
  ['a joined promotion before a later failure', 'promoted', { turn: LATER }, { phase: 'Promoting' }],
  ['a promotion that is being finalised', 'promoting', { phase: 'Finalising', promotion: '2' }],
  ['a primary past its deadline', 'stuck', { phase: 'Succeeded', ready: 0, reason: 'ProgressDeadlineExceeded' }],
  ['a primary that Flagger awaits', 'promoting', { phase: 'Promoting', ready: 0, reason: 'ProgressDeadlineExceeded' }],
])("if the primary has the release's image, %s is %s", (_, phase, state, initialState = {}) =>
  expect(readPhase({ ...state, primary: 'new' }, true, initialState)).toBe(phase),
);
