import { finding } from '../../../findings/finding.ts';
import { asKind } from '../../../kube/objects/built-in.ts';
import { conditionOf } from '../../../kube/objects/conditions.ts';
import { entriesOf, pathOf } from '../../../kube/objects/field-managers.ts';
import { addAt, jsonPatch, testOf, valueAt } from '../../../kube/objects/json-patch.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectRef,
  objectIn,
  objectRef,
  refText,
} from '../../../kube/objects/objects.ts';
import type { ControllerSnapshot, ExternalController } from '../../../ports/external-controller.ts';
import {
  type ControllerCheck,
  type ControllerStatus,
  type ControllerStep,
  UNNOTICED,
} from '../../../rollout/model/external.ts';
import type { Revision } from '../../../rollout/model/external-note.ts';
import type { Reason } from '../../../rollout/model/reason.ts';
import { canonical, countOf, type Fields, fieldsOf, listOf, textOf } from '../../../util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms, ok, problem } from '../../../util/units.ts';
import { deploymentOf, isRolledOut, items, plain } from '../../../workloads/deployment/read/shape.ts';
import { carries, countAt, goDuration, isSet, quoted, reasonOf, superseded, switched, textAt } from '../shared.ts';

// Facts: fluxcd/flagger 1.44, pkg/controller/scheduler.go, pkg/canary/status.go and deployment_controller.go.

// Facts: fluxcd/flagger 1.44, pkg/apis/flagger/v1beta1/canary.go and pkg/controller/scheduler*.go.

const analysisOf = (canary: KubeObject): Fields =>
  fieldsOf(valueAt(canary, '/spec/analysis') ?? valueAt(canary, '/spec/canaryAnalysis'));

const isSkipped = (canary: KubeObject): boolean =>
  isSet(canary, '/spec/skipAnalysis') || Object.keys(analysisOf(canary)).length === 0;

const intervalOf = (canary: KubeObject): Ms =>
  Math.max(10_000, goDuration(textOf(analysisOf(canary)['interval']) ?? '') ?? 60_000);

const thresholdOf = (canary: KubeObject): number => countOf(analysisOf(canary)['threshold']) || 1;

/** The controller's `-mesh-provider` flag is not in the Canary. It shows as iterations that the spec does not ask for. */
const isRouterless = (canary: KubeObject): boolean =>
  textAt(canary, '/spec/provider') === 'kubernetes' ||
  (!countOf(analysisOf(canary)['iterations']) &&
    countAt(canary, '/status/iterations') > 0 &&
    countAt(canary, '/status/canaryWeight') === 0);

/** Above 0 it is blue-green or an A/B test. Without a router Flagger makes ten of them by itself. */
const iterationsOf = (canary: KubeObject): number =>
  countOf(analysisOf(canary)['iterations']) || (isRouterless(canary) ? 10 : 0);

/** Blue-green switches after its last iteration, if there is a router. null: only the controller's flag says so. */
const switchedWeight = (canary: KubeObject): BasisPoints | null => {
  if (isRouterless(canary)) return 0;
  return textAt(canary, '/spec/provider') === '' ? null : ALL_TRAFFIC;
};

const hooksOf = (canary: KubeObject, ...types: readonly string[]): readonly string[] =>
  items(analysisOf(canary)['webhooks'])
    .filter(({ type }) => types.includes(textOf(type) || 'rollout'))
    .map(({ name }) => plain(textOf(name) ?? ''));

/** `stepWeight` goes before `stepWeights`, whose last one goes before `maxWeight`; the last step may pass the maximum. */
const weightsOf = (analysis: Fields): readonly number[] => {
  const listed = listOf(analysis['stepWeights']).flatMap((one) => countOf(one) ?? []);
  const step = countOf(analysis['stepWeight']) ?? 0;
  const most = Math.min(100, listed.at(-1) ?? (countOf(analysis['maxWeight']) || 100));
  return step === 0 ? listed.slice(0, 100) : Array.from({ length: Math.ceil(most / step) }, (_, at) => (at + 1) * step);
};

/** Why Flagger would stay at one weight forever: it only advances or promotes while `nextStepWeight` is above 0. */
const stallOf = (canary: KubeObject): string | null => {
  const analysis = analysisOf(canary);
  if (iterationsOf(canary) > 0 || countOf(analysis['stepWeight'])) return null;
  const weights = [0, ...weightsOf(analysis)];
  if (weights.length === 1) return 'its analysis has no `stepWeight`, `stepWeights` or `iterations`';
  const last = weights.find((weight, index) => weight >= 100 || (weights[index + 1] ?? 100) <= weight) ?? 100;
  return last >= 100 ? null : `its \`stepWeights\` do not increase after ${last}`;
};

const stepsOf = (canary: KubeObject): readonly ControllerStep[] => {
  const iterations = iterationsOf(canary);
  const weights = iterations > 0 ? [0] : weightsOf(analysisOf(canary));
  return weights.map((weight, index) => ({
    weight: Math.min(100, weight) * 100,
    intervalMs: intervalOf(canary) * Math.max(1, iterations),
    approval:
      hooksOf(canary, 'confirm-traffic-increase', index === weights.length - 1 ? 'confirm-promotion' : '').length > 0,
  }));
};

const eventsOf = ({ ref, object }: ControllerSnapshot): ListRef => ({
  ...listRef({ apiVersion: 'v1', kind: 'Event', plural: 'events' }, ref.namespace),
  fieldSelector: `involvedObject.uid=${object.metadata.uid ?? ''},type=Warning`,
});

/** These follow every rollback, whatever its cause. */
const NO_CAUSE = /^(?:Canary failed!|Rolling back \S+ failed checks threshold|Post-rollout hook)/;

/** Its last complaint since a time of its own clock. Only Events say why, and they get lost: nothing is decided by them. */
const complaintSince = (snapshot: ControllerSnapshot, since: Ms): string | null => {
  const last = listIn(snapshot.seen, eventsOf(snapshot))
    .map((event) => asKind('Event', event))
    .map(({ lastTimestamp, message = '' }) => ({
      at: Date.parse(lastTimestamp ?? ''),
      text: message.replace('(combined from similar events): ', ''),
    }))
    .filter(({ at, text }) => at >= since && !NO_CAUSE.test(text))
    .sort((one, other) => one.at - other.at)
    .at(-1);
  return last === undefined ? null : quoted(last.text.replace(/^(?:Halt (?:\S+ )?advancement|Rolling back \S+) /, ''));
};

const SPOKEN: readonly (readonly [name: string, words: string])[] = [
  ['request-success-rate', 'success rate'],
  ['request-duration', 'request duration'],
];

const isBeyond = (complaint: string, name: string): boolean => {
  const words = SPOKEN.find(([one]) => one === name)?.[1] ?? name;
  return complaint.startsWith(`${words} `) && /^\S+ [<>] \S+$/.test(complaint.slice(words.length + 1));
};

const isAbout = (complaint: string, name: string): boolean =>
  isBeyond(complaint, name) || complaint.includes(`check ${name} failed`);

const limitText = ({ name, threshold, thresholdRange }: Fields): string => {
  const { min, max } = fieldsOf(thresholdRange ?? { [name === 'request-success-rate' ? 'min' : 'max']: threshold });
  const limits = [typeof min === 'number' && `min ${min}`, typeof max === 'number' && `max ${max}`];
  return limits.filter((one) => one !== false).join(', ');
};

/** Flagger tells no values. That a step followed is all that says that they held. */
const checksOf = (
  canary: KubeObject,
  verdict: ControllerCheck['verdict'],
  complaint: string | null = null,
): readonly ControllerCheck[] =>
  [
    ...items(analysisOf(canary)['metrics']).map((one) => [plain(textOf(one['name']) ?? ''), limitText(one)] as const),
    ...hooksOf(canary, 'pre-rollout', 'rollout').map((name) => [name, 'a webhook'] as const),
  ].map(([name, explanation]) =>
    complaint !== null && isAbout(complaint, name)
      ? { name, verdict: 'failed', value: null, explanation: complaint }
      : { name, verdict, value: null, explanation },
  );

const failureOf = ({ object }: ControllerSnapshot, complaint: string | null): Reason => {
  if (complaint === null)
    return reasonOf(
      'engine-failed',
      'Flagger rolled the release back, and no readable Event gives the reason. Check the Flagger logs',
    );
  const text = `Flagger: ${complaint}`;
  const metric = checksOf(object, 'pending').find(({ name }) => isBeyond(complaint, name));
  if (metric !== undefined) return reasonOf('metric-failed', text, metric.name);
  if (complaint.startsWith('manual webhook')) return reasonOf('aborted-by-user', text);
  return reasonOf(
    /^canary \w+ \S+ not ready|^progress deadline/.test(complaint) ? 'canary-not-ready' : 'engine-failed',
    text,
  );
};

// Which revision a Canary's status describes.
// Facts: fluxcd/flagger 1.44, pkg/controller/scheduler.go, pkg/canary/status.go, spec.go and util.go.

const targetOf = ({ ref, object }: ControllerSnapshot, suffix = ''): ObjectRef =>
  objectRef(DEPLOYMENT, ref.namespace, `${textAt(object, '/spec/targetRef/name')}${suffix}`);
const primaryOf = (snapshot: ControllerSnapshot): ObjectRef => targetOf(snapshot, '-primary');
const phaseOf = ({ object }: ControllerSnapshot): string => textAt(object, '/status/phase');

const isPromoting = (snapshot: ControllerSnapshot): boolean => ['Promoting', 'Finalising'].includes(phaseOf(snapshot));

/** Flagger gives the primary's pods a new id at each promotion, and at no other time. */
const promotionId = (snapshot: ControllerSnapshot): string =>
  textOf(
    valueAt(objectIn(snapshot.seen, primaryOf(snapshot)) ?? {}, '/spec/template/metadata/annotations/flagger-id'),
  ) ?? '';

/** The hash cannot be computed outside of Go, only compared. `tick` goes on while the phase is Failed; `turn` does not. */
const baseline = (snapshot: ControllerSnapshot): Readonly<Record<'hash' | 'turn' | 'tick' | 'promotion', string>> => ({
  hash: textAt(snapshot.object, '/status/lastAppliedSpec'),
  turn: textOf(conditionOf(snapshot.object['status'], 'Promoted')?.['lastUpdateTime']) ?? '',
  tick: textAt(snapshot.object, '/status/lastTransitionTime'),
  // A promotion that is under way has written its id already, and still counts as one since the baseline.
  promotion: isPromoting(snapshot) ? 'in progress' : promotionId(snapshot),
});

/** The primary's images do not prove a promotion: a release that changes only configuration has the same ones. */
const hasPromoted = (snapshot: ControllerSnapshot, { baseline: then }: Revision): boolean =>
  promotionId(snapshot) !== then['promotion'];

/** The tick that finds a new revision after a failed one writes the new hash while the phase is still Failed. */
const hasFailed = (snapshot: ControllerSnapshot, { baseline: then, wasThere }: Revision): boolean => {
  const now = baseline(snapshot);
  const isNewHash = now.hash !== then['hash'];
  if (phaseOf(snapshot) !== 'Failed') return false;
  return now.turn === then['turn'] ? wasThere && !isNewHash && now.tick !== then['tick'] : isNewHash || wasThere;
};

/**
 * The phase stays Failed when the template is reverted to the promoted one. A failed change of a tracked ConfigMap or
 * Secret leaves the same hashes, but there nobody has written the template since the failure.
 */
const isReverted = (snapshot: ControllerSnapshot, { baseline: then, wasThere }: Revision): boolean => {
  const { hash, turn } = baseline(snapshot);
  if (hash !== textAt(snapshot.object, '/status/lastPromotedSpec') || (wasThere && turn !== then['turn'])) return false;
  if (Object.keys(fieldsOf(valueAt(snapshot.object, '/status/trackedConfigs'))).length === 0) return true;
  const target = objectIn(snapshot.seen, targetOf(snapshot));
  const writers = target === null ? [] : entriesOf(target);
  return writers.some(({ at, owns }) => at >= Date.parse(turn) && owns(pathOf('spec.template')));
};

/**
 * The primary's pod spec is a copy of the target's, with `-primary` after the names of ConfigMaps, Secrets and the app
 * (pkg/canary/deployment_controller.go). A webhook may change either, so a difference is only a reason to wait.
 */
const mayHaveMissed = (snapshot: ControllerSnapshot): boolean => {
  const [target, primary] = [targetOf(snapshot), primaryOf(snapshot)].map((ref) =>
    canonical(valueAt(objectIn(snapshot.seen, ref) ?? {}, '/spec/template/spec') ?? null).replaceAll('-primary"', '"'),
  );
  return target !== primary;
};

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
    const text = `${primaryOf(snapshot).name} did not become ready${isOnCanary ? ', and Flagger has shifted all traffic to the canary' : ''}`;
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
    gateOf(snapshot) ?? (iterations > 0 && done > 0 ? `iteration ${Math.min(done, iterations)}/${iterations}` : null),
    failures > 0 ? `${failures}/${thresholdOf(object)} failed checks` : null,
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
    return problem('Flagger cannot abort a promotion. When it has finished, release the previous image');
  if (!ANALYSING.includes(phaseOf(snapshot)))
    return problem('Flagger cannot abort before its analysis has started. The canary has no traffic yet');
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
  const closed = problem(`Flagger is waiting for ${gate}, which only the webhook's server can approve`);
  if (command === 'abort') return abort(snapshot);
  if (command === 'resume') {
    if (isSet(snapshot.object, '/spec/suspend')) return ok(switched(snapshot, 'suspend', false));
    return gate === null ? problem('the release is not paused') : closed;
  }
  if (isPromoting(snapshot) || isSkipped(snapshot.object)) return problem('Flagger is already promoting it');
  if (command === 'pause') return ok(switched(snapshot, 'suspend', true));
  if (phaseOf(snapshot) === 'Waiting') return closed;
  return ok([...switched(snapshot, 'skipAnalysis', true), ...switched(snapshot, 'suspend', false)]);
};

/** Without `spec.provider` it is not certain: a controller with the kubernetes provider ignores the weights. */
const stallFindings: ExternalController['obstacles'] = (snapshot) => {
  const stall = stallOf(snapshot.object);
  if (stall === null) return [];
  const message = `The release would never finish, because ${stall}`;
  const advice = 'Set `stepWeight`, increasing `stepWeights` or `iterations` in `spec.analysis`';
  if (textAt(snapshot.object, '/spec/provider') !== '')
    return [finding('flagger-never-finishes', refText(snapshot.ref), message, advice)];
  const unless = `The release would never finish unless Flagger runs with \`-mesh-provider=kubernetes\`, because ${stall}`;
  return [finding('flagger-never-finishes', refText(snapshot.ref), unless, advice, { severity: 'warning' })];
};

const obstacles: ExternalController['obstacles'] = (snapshot) => {
  const kind = textAt(snapshot.object, '/spec/targetRef/kind');
  if (kind !== 'Deployment')
    return [
      finding(
        'controller-target-kind',
        refText(snapshot.ref),
        `Its \`targetRef\` is a ${plain(kind)}, but only a Deployment is supported`,
        'Release it without this action',
      ),
    ];
  if (/^(?:|Initializing|Terminat.*)$/.test(phaseOf(snapshot)))
    return [
      finding(
        'controller-not-ready',
        refText(snapshot.ref),
        `Flagger does not manage ${targetOf(snapshot).name} yet (phase ${plain(phaseOf(snapshot)) || 'none'}), so a new image would reach all users at once`,
        'Re-run the job when the phase is Initialized',
      ),
    ];
  const halted = 'After a failed promotion the canary has all traffic, so a new image would reach all users at once';
  if (hasHalted(snapshot))
    return [
      finding(
        'flagger-failed-promotion',
        refText(snapshot.ref),
        halted,
        `Fix ${primaryOf(snapshot).name}, and set the next image manually`,
      ),
    ];
  const skipped = finding(
    'flagger-skip-analysis',
    refText(snapshot.ref),
    'Flagger skips its analysis and promotes any version that becomes ready',
    'Remove `spec.skipAnalysis` to get a canary analysis',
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
      why: 'follow and control the release',
    },
    { group: 'flagger.app', resource: 'canaries/status', verbs: ['patch'], why: 'abort the release' },
    { group: '', resource: 'events', verbs: [], optional: ['list'], why: 'report why a check failed' },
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
