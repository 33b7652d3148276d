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

const serviceOf = (look: ControllerSnapshot): string =>
  textAt(look.object, '/spec/service/name') || targetOf(look).name;

const ANALYSING: readonly string[] = ['Progressing', 'WaitingPromotion'];
const GATES: Readonly<Record<string, string>> = { Waiting: 'confirm-rollout', WaitingPromotion: 'confirm-promotion' };

/** A promotion has failed, and the canary serves everybody. */
const hasHalted = (look: ControllerSnapshot): boolean =>
  phaseOf(look) === 'Failed' && countAt(look.object, '/status/canaryWeight') === 100;

const failed = (look: ControllerSnapshot): ControllerStatus => {
  // The check that was one too many failed at the tick before.
  const complaint = complaintSince(look, Date.parse(baseline(look).turn) - 1.5 * intervalOf(look.object));
  const checks = checksOf(look.object, 'pending', complaint);
  return { ...UNNOTICED, phase: 'rolled-back', reason: failureOf(look, complaint), checks };
};

/** With `skipAnalysis` it says Succeeded before the primary has rolled. */
const promotion = (look: ControllerSnapshot, isNext: boolean): ControllerStatus => {
  const primary = objectIn(look.seen, primaryOf(look));
  const base = {
    ...UNNOTICED,
    weight: null,
    checks: checksOf(look.object, isSkipped(look.object) ? 'ignored' : 'pass'),
  };
  const isDone = primary !== null && isRolledOut(deploymentOf(primary));
  const isLate = conditionOf(primary?.['status'], 'Progressing')?.['reason'] === 'ProgressDeadlineExceeded';
  const isOnCanary = hasHalted(look);
  if (isOnCanary || (isLate && !isDone && phaseOf(look) === 'Succeeded')) {
    const text = `${primaryOf(look).name} did not become ready${isOnCanary ? ', and Flagger has put all traffic on the canary' : ''}`;
    return {
      ...base,
      phase: 'stuck',
      weight: isOnCanary ? ALL_TRAFFIC : null,
      reason: reasonOf('promote-failed', text),
    };
  }
  const isOver = isDone && (isNext || !isPromoting(look));
  return { ...base, phase: isOver ? 'promoted' : 'promoting' };
};

const gateOf = (look: ControllerSnapshot): string | null => {
  const type = Object.hasOwn(GATES, phaseOf(look)) ? GATES[phaseOf(look)] : undefined;
  return type === undefined ? null : `its ${type} webhook (${hooksOf(look.object, type).join(', ')})`;
};

/** In WaitingPromotion `canaryWeight` reads 0, while users stay where they were. */
const stepOf = (look: ControllerSnapshot): number => {
  const steps = stepsOf(look.object);
  if (phaseOf(look) === 'WaitingPromotion') return steps.length - 1;
  if (iterationsOf(look.object) > 0) return countAt(look.object, '/status/iterations') > 0 ? 0 : -1;
  return steps.findLastIndex(({ weight }) => weight <= countAt(look.object, '/status/canaryWeight') * 100);
};

const analysing = (look: ControllerSnapshot): ControllerStatus => {
  const { object } = look;
  const step = stepOf(look);
  const [failures, done] = [countAt(object, '/status/failedChecks'), countAt(object, '/status/iterations')];
  const complaint = complaintSince(look, Date.parse(baseline(look).tick) - 1_000);
  const iterations = iterationsOf(object);
  const doing = [
    gateOf(look) ?? (iterations > 0 && done > 0 ? `iteration ${Math.min(done, iterations)} of ${iterations}` : null),
    failures > 0 ? `failed checks: ${failures} of ${thresholdOf(object)}` : null,
    gateOf(look) === null ? complaint : null,
  ].filter((one) => one !== null);
  return {
    phase: step < 0 ? 'starting' : 'stepping',
    step,
    weight:
      iterations > 0 && done > iterations
        ? switchedWeight(object)
        : countAt(object, '/status/canaryWeight') * 100 || (stepsOf(object)[step]?.weight ?? 0),
    wait: gateOf(look) === null ? null : 'approval',
    doing: doing.join('; ') || null,
    reason: null,
    checks: checksOf(object, step > 0 || done > 1 ? 'pass' : 'pending', complaint),
  };
};

const statusOfRelease = (look: ControllerSnapshot, revision: Revision): ControllerStatus => {
  const [target, primary] = [objectIn(look.seen, targetOf(look)), objectIn(look.seen, primaryOf(look))];
  const phase = phaseOf(look);
  // After the template was set back it says Succeeded too: only the primary tells what was promoted.
  const isPromoted = carries(primary, revision) && hasPromoted(look, revision);
  if (!carries(target, revision)) return isPromoted ? promotion(look, true) : superseded(target, primary, revision);
  if (isPromoted) return promotion(look, false);
  if (phase === 'Waiting') return { ...UNNOTICED, phase: 'starting', wait: 'approval', doing: gateOf(look) };
  if (ANALYSING.includes(phase))
    return revision.wasThere || baseline(look).hash !== revision.baseline['hash'] ? analysing(look) : UNNOTICED;
  const isRolledBack = phase === 'Failed' && !hasHalted(look) && !isReverted(look, revision);
  if (carries(primary, revision) && !isRolledBack) return promotion(look, false);
  return hasFailed(look, revision) ? failed(look) : UNNOTICED;
};

/** There is no abort: a count of failed checks at the threshold is one at the next tick. */
const abort = (look: ControllerSnapshot): ReturnType<ExternalController['steer']> => {
  const { ref, object } = look;
  if (isPromoting(look) || isSkipped(object))
    return problem('Flagger cannot abort a promotion; release the earlier image when it has ended');
  if (!ANALYSING.includes(phaseOf(look)))
    return problem('Flagger cannot abort before its analysis has begun; the canary has no users yet');
  const count = jsonPatch(ref, [
    testOf('/status/lastAppliedSpec', baseline(look).hash),
    addAt('/status/failedChecks', thresholdOf(object)),
  ]);
  const isCounted = countAt(object, '/status/failedChecks') >= thresholdOf(object);
  return ok([
    ...(isCounted ? [] : [{ ...count, subresource: 'status' } as const]),
    ...switched(look, 'suspend', false),
  ]);
};

const steer: ExternalController['steer'] = (look, command) => {
  const gate = gateOf(look);
  const closed = problem(`Flagger waits for ${gate}, which only the server behind that webhook can open`);
  if (command === 'abort') return abort(look);
  if (command === 'resume') {
    if (isSet(look.object, '/spec/suspend')) return ok(switched(look, 'suspend', false));
    return gate === null ? problem('the release is not paused') : closed;
  }
  if (isPromoting(look) || isSkipped(look.object)) return problem('Flagger is promoting it already');
  if (command === 'pause') return ok(switched(look, 'suspend', true));
  if (phaseOf(look) === 'Waiting') return closed;
  return ok([...switched(look, 'skipAnalysis', true), ...switched(look, 'suspend', false)]);
};

/** Without `spec.provider` it is not certain: a controller with the kubernetes provider ignores the weights. */
const stallFindings: ExternalController['obstacles'] = (look) => {
  const stall = stallOf(look.object);
  if (stall === null) return [];
  const message = `the release would never finish, because ${stall}`;
  const advice = 'Set `stepWeight`, increasing `stepWeights` or `iterations` in `spec.analysis`';
  if (textAt(look.object, '/spec/provider') !== '')
    return [finding('flagger-never-finishes', refText(look.ref), message, advice)];
  const unless = `unless its controller runs with \`-mesh-provider=kubernetes\`, ${message}`;
  return [finding('flagger-never-finishes', refText(look.ref), unless, advice, { severity: 'warning' })];
};

const obstacles: ExternalController['obstacles'] = (look) => {
  const kind = textAt(look.object, '/spec/targetRef/kind');
  if (kind !== 'Deployment')
    return [
      finding(
        'controller-target-kind',
        refText(look.ref),
        `its target is a ${plain(kind)}, and only a Deployment is followed`,
        'Release it by its own means',
      ),
    ];
  if (/^(?:|Initializing|Terminat.*)$/.test(phaseOf(look)))
    return [
      finding(
        'controller-not-ready',
        refText(look.ref),
        `Flagger is not in charge of ${targetOf(look).name} (phase: ${plain(phaseOf(look)) || 'none'}), so a new image would reach all users at once`,
        'Run again when the phase is Initialized',
      ),
    ];
  const halted = 'after a failed promotion the canary has all traffic, so a new image would reach all users at once';
  if (hasHalted(look))
    return [
      finding(
        'flagger-failed-promotion',
        refText(look.ref),
        halted,
        `Mend ${primaryOf(look).name}, and set the next image by hand`,
      ),
    ];
  const skipped = finding(
    'flagger-skip-analysis',
    refText(look.ref),
    'Flagger skips its analysis, and promotes whatever becomes ready',
    'See to `spec.skipAnalysis`',
  );
  return isSkipped(look.object) ? [skipped] : stallFindings(look);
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
  holder: (look) => targetOf(look),
  reads: (look) => [primaryOf(look)],
  details: (look) => [eventsOf(look)],
  obstacles,
  steps: ({ object }) => stepsOf(object),
  paceMs: ({ object }) => intervalOf(object),
  arms: (look) => ({
    stable: {
      owner: objectIn(look.seen, primaryOf(look)),
      deployment: primaryOf(look).name,
      service: `${serviceOf(look)}-primary`,
    },
    canary: {
      owner: objectIn(look.seen, targetOf(look)),
      deployment: targetOf(look).name,
      service: `${serviceOf(look)}-canary`,
    },
  }),
  route: (look) => textAt(look.object, '/spec/ingressRef/name') || serviceOf(look),
  baseline,
  mayHaveMissed,
  markFor: (_look, _images, id) => id,
  read: (look, revision) => {
    const standing = statusOfRelease(look, revision);
    return isSet(look.object, '/spec/suspend') ? { ...standing, wait: 'paused' } : standing;
  },
  steer,
  undo: (look, command) =>
    command === 'pause' || command === 'promote'
      ? switched(look, command === 'pause' ? 'suspend' : 'skipAnalysis', false)
      : [],
};
