// Facts: fluxcd/flagger 1.44, pkg/controller/scheduler.go, pkg/canary/status.go and deployment_controller.go.

import { finding } from '../../../findings/finding.ts';
import { conditionOf } from '../../../kube/objects/conditions.ts';
import { addAt, jsonPatch, testOf } from '../../../kube/objects/json-patch.ts';
import { objectIn, refText } from '../../../kube/objects/objects.ts';
import type { ControllerSnapshot, ExternalController } from '../../../ports/external-controller.ts';
import { type ControllerStatus, UNNOTICED } from '../../../rollout/model/external.ts';
import type { Revision } from '../../../rollout/model/external-note.ts';
import { ALL_TRAFFIC, ok, problem } from '../../../util/units.ts';
import { deploymentOf, isRolledOut, plain } from '../../../workloads/deployment/read/shape.ts';
import { carries, countAt, isSet, reasonOf, superseded, switched, textAt } from '../shared.ts';
import {
  checksOf,
  complaintSince,
  eventsOf,
  failureOf,
  hooksOf,
  intervalOf,
  isSkipped,
  iterationsOf,
  stallOf,
  stepsOf,
  switchedWeight,
  thresholdOf,
} from './analysis.ts';
import {
  baseline,
  hasFailed,
  hasPromoted,
  isPromoting,
  isReverted,
  mayHaveMissed,
  phaseOf,
  primaryOf,
  targetOf,
} from './status.ts';

const serviceOf = (snapshot: ControllerSnapshot): string =>
  textAt(snapshot.object, '/spec/service/name') || targetOf(snapshot).name;

const ANALYSING: readonly string[] = ['Progressing', 'WaitingPromotion'];
const GATES: Readonly<Record<string, string>> = { Waiting: 'confirm-rollout', WaitingPromotion: 'confirm-promotion' };

/** A promotion has failed, and the canary serves everybody. */
const hasHalted = (snapshot: ControllerSnapshot): boolean =>
  phaseOf(snapshot) === 'Failed' && countAt(snapshot.object, '/status/canaryWeight') === 100;

const failed = (snapshot: ControllerSnapshot): ControllerStatus => {
  // The check that was one too many failed at the tick before.
  const complaint = complaintSince(snapshot, Date.parse(baseline(snapshot).turn) - 1.5 * intervalOf(snapshot.object));
  const checks = checksOf(snapshot.object, 'pending', complaint);
  return { ...UNNOTICED, phase: 'rolled-back', reason: failureOf(snapshot, complaint), checks };
};

/** With `skipAnalysis` it says Succeeded before the primary has rolled. */
const promotion = (snapshot: ControllerSnapshot, isNext: boolean): ControllerStatus => {
  const primary = objectIn(snapshot.seen, primaryOf(snapshot));
  const base = {
    ...UNNOTICED,
    weight: null,
    checks: checksOf(snapshot.object, isSkipped(snapshot.object) ? 'ignored' : 'pass'),
  };
  const isDone = primary !== null && isRolledOut(deploymentOf(primary));
  const isLate = conditionOf(primary?.['status'], 'Progressing')?.['reason'] === 'ProgressDeadlineExceeded';
  const isOnCanary = hasHalted(snapshot);
  if (isOnCanary || (isLate && !isDone && phaseOf(snapshot) === 'Succeeded')) {
    const text = `${primaryOf(snapshot).name} did not become ready${isOnCanary ? ', and Flagger has put all traffic on the canary' : ''}`;
    return {
      ...base,
      phase: 'stuck',
      weight: isOnCanary ? ALL_TRAFFIC : null,
      reason: reasonOf('promote-failed', text),
    };
  }
  const isOver = isDone && (isNext || !isPromoting(snapshot));
  return { ...base, phase: isOver ? 'promoted' : 'promoting' };
};

const gateOf = (snapshot: ControllerSnapshot): string | null => {
  const type = Object.hasOwn(GATES, phaseOf(snapshot)) ? GATES[phaseOf(snapshot)] : undefined;
  return type === undefined ? null : `its ${type} webhook (${hooksOf(snapshot.object, type).join(', ')})`;
};

/** In WaitingPromotion `canaryWeight` reads 0, while users stay where they were. */
const stepOf = (snapshot: ControllerSnapshot): number => {
  const steps = stepsOf(snapshot.object);
  if (phaseOf(snapshot) === 'WaitingPromotion') return steps.length - 1;
  if (iterationsOf(snapshot.object) > 0) return countAt(snapshot.object, '/status/iterations') > 0 ? 0 : -1;
  return steps.findLastIndex(({ weight }) => weight <= countAt(snapshot.object, '/status/canaryWeight') * 100);
};

const analysing = (snapshot: ControllerSnapshot): ControllerStatus => {
  const { object } = snapshot;
  const step = stepOf(snapshot);
  const [failures, done] = [countAt(object, '/status/failedChecks'), countAt(object, '/status/iterations')];
  const complaint = complaintSince(snapshot, Date.parse(baseline(snapshot).tick) - 1_000);
  const iterations = iterationsOf(object);
  const doing = [
    gateOf(snapshot) ??
      (iterations > 0 && done > 0 ? `iteration ${Math.min(done, iterations)} of ${iterations}` : null),
    failures > 0 ? `failed checks: ${failures} of ${thresholdOf(object)}` : null,
    gateOf(snapshot) === null ? complaint : null,
  ].filter((one) => one !== null);
  return {
    phase: step < 0 ? 'starting' : 'stepping',
    step,
    weight:
      iterations > 0 && done > iterations
        ? switchedWeight(object)
        : countAt(object, '/status/canaryWeight') * 100 || (stepsOf(object)[step]?.weight ?? 0),
    wait: gateOf(snapshot) === null ? null : 'approval',
    doing: doing.join('; ') || null,
    reason: null,
    checks: checksOf(object, step > 0 || done > 1 ? 'pass' : 'pending', complaint),
  };
};

const statusOfRelease = (snapshot: ControllerSnapshot, revision: Revision): ControllerStatus => {
  const [target, primary] = [objectIn(snapshot.seen, targetOf(snapshot)), objectIn(snapshot.seen, primaryOf(snapshot))];
  const phase = phaseOf(snapshot);
  // After the template was set back it says Succeeded too: only the primary tells what was promoted.
  const isPromoted = carries(primary, revision) && hasPromoted(snapshot, revision);
  if (!carries(target, revision)) return isPromoted ? promotion(snapshot, true) : superseded(target, primary, revision);
  if (isPromoted) return promotion(snapshot, false);
  if (phase === 'Waiting') return { ...UNNOTICED, phase: 'starting', wait: 'approval', doing: gateOf(snapshot) };
  if (ANALYSING.includes(phase))
    return revision.wasThere || baseline(snapshot).hash !== revision.baseline['hash'] ? analysing(snapshot) : UNNOTICED;
  const isRolledBack = phase === 'Failed' && !hasHalted(snapshot) && !isReverted(snapshot, revision);
  if (carries(primary, revision) && !isRolledBack) return promotion(snapshot, false);
  return hasFailed(snapshot, revision) ? failed(snapshot) : UNNOTICED;
};

/** There is no abort: a count of failed checks at the threshold is one at the next tick. */
const abort = (snapshot: ControllerSnapshot): ReturnType<ExternalController['steer']> => {
  const { ref, object } = snapshot;
  if (isPromoting(snapshot) || isSkipped(object))
    return problem('Flagger cannot abort a promotion; release the earlier image when it has ended');
  if (!ANALYSING.includes(phaseOf(snapshot)))
    return problem('Flagger cannot abort before its analysis has begun; the canary has no users yet');
  const count = jsonPatch(ref, [
    testOf('/status/lastAppliedSpec', baseline(snapshot).hash),
    addAt('/status/failedChecks', thresholdOf(object)),
  ]);
  const isCounted = countAt(object, '/status/failedChecks') >= thresholdOf(object);
  return ok([
    ...(isCounted ? [] : [{ ...count, subresource: 'status' } as const]),
    ...switched(snapshot, 'suspend', false),
  ]);
};

const steer: ExternalController['steer'] = (snapshot, command) => {
  const gate = gateOf(snapshot);
  const closed = problem(`Flagger waits for ${gate}, which only the server behind that webhook can open`);
  if (command === 'abort') return abort(snapshot);
  if (command === 'resume') {
    if (isSet(snapshot.object, '/spec/suspend')) return ok(switched(snapshot, 'suspend', false));
    return gate === null ? problem('the release is not paused') : closed;
  }
  if (isPromoting(snapshot) || isSkipped(snapshot.object)) return problem('Flagger is promoting it already');
  if (command === 'pause') return ok(switched(snapshot, 'suspend', true));
  if (phaseOf(snapshot) === 'Waiting') return closed;
  return ok([...switched(snapshot, 'skipAnalysis', true), ...switched(snapshot, 'suspend', false)]);
};

/** Without `spec.provider` it is not certain: a controller with the kubernetes provider ignores the weights. */
const stallFindings: ExternalController['obstacles'] = (snapshot) => {
  const stall = stallOf(snapshot.object);
  if (stall === null) return [];
  const message = `the release would never finish, because ${stall}`;
  const advice = 'Set `stepWeight`, increasing `stepWeights` or `iterations` in `spec.analysis`';
  if (textAt(snapshot.object, '/spec/provider') !== '')
    return [finding('flagger-never-finishes', refText(snapshot.ref), message, advice)];
  const unless = `unless its controller runs with \`-mesh-provider=kubernetes\`, ${message}`;
  return [finding('flagger-never-finishes', refText(snapshot.ref), unless, advice, { severity: 'warning' })];
};

const obstacles: ExternalController['obstacles'] = (snapshot) => {
  const kind = textAt(snapshot.object, '/spec/targetRef/kind');
  if (kind !== 'Deployment')
    return [
      finding(
        'controller-target-kind',
        refText(snapshot.ref),
        `its target is a ${plain(kind)}, and only a Deployment is followed`,
        'Release it by its own means',
      ),
    ];
  if (/^(?:|Initializing|Terminat.*)$/.test(phaseOf(snapshot)))
    return [
      finding(
        'controller-not-ready',
        refText(snapshot.ref),
        `Flagger is not in charge of ${targetOf(snapshot).name} (phase: ${plain(phaseOf(snapshot)) || 'none'}), so a new image would reach all users at once`,
        'Run again when the phase is Initialized',
      ),
    ];
  const halted = 'after a failed promotion the canary has all traffic, so a new image would reach all users at once';
  if (hasHalted(snapshot))
    return [
      finding(
        'flagger-failed-promotion',
        refText(snapshot.ref),
        halted,
        `Mend ${primaryOf(snapshot).name}, and set the next image by hand`,
      ),
    ];
  const skipped = finding(
    'flagger-skip-analysis',
    refText(snapshot.ref),
    'Flagger skips its analysis, and promotes whatever becomes ready',
    'See to `spec.skipAnalysis`',
  );
  return isSkipped(snapshot.object) ? [skipped] : stallFindings(snapshot);
};

export const flagger: ExternalController = {
  title: 'Flagger',
  kind: { apiVersion: 'flagger.app/v1beta1', kind: 'Canary', plural: 'canaries' },
  permissions: [
    {
      group: 'flagger.app',
      resource: 'canaries',
      verbs: ['get', 'list', 'patch'],
      why: 'follow and steer the release',
    },
    { group: 'flagger.app', resource: 'canaries/status', verbs: ['patch'], why: 'abort it' },
    { group: '', resource: 'events', verbs: [], optional: ['list'], why: 'tell why a check failed' },
  ],
  // It would go on with the old pods, and remember the hash of the version that was given up as promoted.
  returnsToStable: false,
  // The canary's pods would get the next image while they have users, and nothing is checked.
  startsWhilePromoting: false,
  owns: () => true,
  holder: (snapshot) => targetOf(snapshot),
  reads: (snapshot) => [primaryOf(snapshot)],
  details: (snapshot) => [eventsOf(snapshot)],
  obstacles,
  steps: ({ object }) => stepsOf(object),
  paceMs: ({ object }) => intervalOf(object),
  arms: (snapshot) => ({
    stable: {
      owner: objectIn(snapshot.seen, primaryOf(snapshot)),
      deployment: primaryOf(snapshot).name,
      service: `${serviceOf(snapshot)}-primary`,
    },
    canary: {
      owner: objectIn(snapshot.seen, targetOf(snapshot)),
      deployment: targetOf(snapshot).name,
      service: `${serviceOf(snapshot)}-canary`,
    },
  }),
  route: (snapshot) => textAt(snapshot.object, '/spec/ingressRef/name') || serviceOf(snapshot),
  baseline,
  mayHaveMissed,
  markFor: (_snapshot, _images, id) => id,
  read: (snapshot, revision) => {
    const standing = statusOfRelease(snapshot, revision);
    return isSet(snapshot.object, '/spec/suspend') ? { ...standing, wait: 'paused' } : standing;
  },
  steer,
  undo: (snapshot, command) =>
    command === 'pause' || command === 'promote'
      ? switched(snapshot, command === 'pause' ? 'suspend' : 'skipAnalysis', false)
      : [],
};
