import { createFinding } from '../../../findings/finding.ts';
import { asBuiltInKind } from '../../../kube/objects/built-in.ts';
import { findStatusCondition } from '../../../kube/objects/conditions.ts';
import { listFieldManagers, toManagedFieldPath } from '../../../kube/objects/field-managers.ts';
import {
  buildAddOperation,
  buildJsonPatchRequest,
  buildTestOperation,
  getValueAtPointer,
} from '../../../kube/objects/json-patch.ts';
import {
  createListRef,
  createObjectRef,
  DEPLOYMENT,
  formatObjectRef,
  getCachedList,
  getCachedObject,
  type KubeObject,
  type ListRef,
  type ObjectRef,
} from '../../../kube/objects/objects.ts';
import {
  type ControllerCheck,
  type ControllerStep,
  type ExternalReleaseStatus,
  UNNOTICED_STATUS,
} from '../../../model/external.ts';
import type { FollowedRevision } from '../../../model/external-note.ts';
import type { Reason } from '../../../model/reason.ts';
import type { ControllerSnapshot, ExternalController } from '../../../ports/external-controller.ts';
import { asArray, asCount, asRecord, asString, toCanonicalJson, type UnknownRecord } from '../../../util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms, ok, problem } from '../../../util/units.ts';
import {
  asRecordArray,
  isDeploymentRolledOut,
  parseDeployment,
  toSanitizedLine,
} from '../../../workloads/deployment/read/shape.ts';
import {
  buildSpecFlagPatch,
  buildSupersededStatus,
  createReason,
  getCountAtPointer,
  getStringAtPointer,
  hasRevisionTemplate,
  isTrueAtPointer,
  parseGoDuration,
  sanitizeControllerMessage,
} from '../shared.ts';

// The adapter for Flagger. Its behaviour follows fluxcd/flagger 1.44, pkg/controller/scheduler.go, pkg/canary/status.go
// and deployment_controller.go.

// The analysis settings below follow fluxcd/flagger 1.44, pkg/apis/flagger/v1beta1/canary.go and
// pkg/controller/scheduler*.go.

const getAnalysisSpec = (canary: KubeObject): UnknownRecord =>
  asRecord(getValueAtPointer(canary, '/spec/analysis') ?? getValueAtPointer(canary, '/spec/canaryAnalysis'));

const isAnalysisSkipped = (canary: KubeObject): boolean =>
  isTrueAtPointer(canary, '/spec/skipAnalysis') || Object.keys(getAnalysisSpec(canary)).length === 0;

const getAnalysisIntervalMs = (canary: KubeObject): Ms =>
  Math.max(10_000, parseGoDuration(asString(getAnalysisSpec(canary)['interval']) ?? '') ?? 60_000);

const getFailedChecksThreshold = (canary: KubeObject): number => asCount(getAnalysisSpec(canary)['threshold']) || 1;

/**
 * Flagger's `-mesh-provider=kubernetes` flag is not visible in the Canary. It is inferred if the status counts
 * iterations that the spec does not request.
 */
const usesKubernetesProvider = (canary: KubeObject): boolean =>
  getStringAtPointer(canary, '/spec/provider') === 'kubernetes' ||
  (!asCount(getAnalysisSpec(canary)['iterations']) &&
    getCountAtPointer(canary, '/status/iterations') > 0 &&
    getCountAtPointer(canary, '/status/canaryWeight') === 0);

/** An iteration count above 0 means blue-green or an A/B test. Without a router, Flagger defaults to 10 iterations. */
const getIterationCount = (canary: KubeObject): number =>
  asCount(getAnalysisSpec(canary)['iterations']) || (usesKubernetesProvider(canary) ? 10 : 0);

/**
 * Returns the canary's weight after the last blue-green iteration: all traffic with a router, and 0 without. Returns
 * null if only Flagger's command-line flag determines the provider.
 */
const getWeightAfterIterations = (canary: KubeObject): BasisPoints | null => {
  if (usesKubernetesProvider(canary)) return 0;
  return getStringAtPointer(canary, '/spec/provider') === '' ? null : ALL_TRAFFIC;
};

const listWebhookNames = (canary: KubeObject, ...types: readonly string[]): readonly string[] =>
  asRecordArray(getAnalysisSpec(canary)['webhooks'])
    .filter(({ type }) => types.includes(asString(type) || 'rollout'))
    .map(({ name }) => toSanitizedLine(asString(name) ?? ''));

/**
 * `stepWeight` takes precedence over `stepWeights`, and the last entry of `stepWeights` over `maxWeight`. The last step
 * may exceed the maximum.
 */
const listStepWeights = (analysis: UnknownRecord): readonly number[] => {
  const stepWeights = asArray(analysis['stepWeights']).flatMap((weight) => asCount(weight) ?? []);
  const step = asCount(analysis['stepWeight']) ?? 0;
  const maxWeight = Math.min(100, stepWeights.at(-1) ?? (asCount(analysis['maxWeight']) || 100));
  return step === 0
    ? stepWeights.slice(0, 100)
    : Array.from({ length: Math.ceil(maxWeight / step) }, (_, index) => (index + 1) * step);
};

/**
 * Explains why Flagger would stay at one weight forever, or returns null. Flagger only advances or promotes while
 * `nextStepWeight` is above 0.
 */
const explainStalledWeights = (canary: KubeObject): string | null => {
  const analysis = getAnalysisSpec(canary);
  if (getIterationCount(canary) > 0 || asCount(analysis['stepWeight'])) return null;
  const weights = [0, ...listStepWeights(analysis)];
  if (weights.length === 1) return 'its analysis has no `stepWeight`, `stepWeights` or `iterations`';
  const lastWeight = weights.find((weight, index) => weight >= 100 || (weights[index + 1] ?? 100) <= weight) ?? 100;
  return lastWeight >= 100 ? null : `its \`stepWeights\` do not increase after ${lastWeight}`;
};

const buildFlaggerSteps = (canary: KubeObject): readonly ControllerStep[] => {
  const iterations = getIterationCount(canary);
  const weights = iterations > 0 ? [0] : listStepWeights(getAnalysisSpec(canary));
  return weights.map((weight, index) => ({
    weight: Math.min(100, weight) * 100,
    intervalMs: getAnalysisIntervalMs(canary) * Math.max(1, iterations),
    approval:
      listWebhookNames(canary, 'confirm-traffic-increase', index === weights.length - 1 ? 'confirm-promotion' : '')
        .length > 0,
  }));
};

const getWarningEventListRef = ({ ref, object }: ControllerSnapshot): ListRef => ({
  ...createListRef({ apiVersion: 'v1', kind: 'Event', plural: 'events' }, ref.namespace),
  fieldSelector: `involvedObject.uid=${object.metadata.uid ?? ''},type=Warning`,
});

/** Flagger emits these Events after every rollback, so they do not reveal its cause. */
const GENERIC_ROLLBACK_EVENT = /^(?:Canary failed!|Rolling back \S+ failed checks threshold|Post-rollout hook)/;

/**
 * Returns Flagger's latest warning Event since a time on the cluster's clock. Only Events explain a failure, but they
 * can be lost, so they are used for reporting only.
 */
const findLatestWarningSince = (snapshot: ControllerSnapshot, since: Ms): string | null => {
  const latestEvent = getCachedList(snapshot.cache, getWarningEventListRef(snapshot))
    .map((event) => asBuiltInKind('Event', event))
    .map(({ lastTimestamp, message = '' }) => ({
      at: Date.parse(lastTimestamp ?? ''),
      text: message.replace('(combined from similar events): ', ''),
    }))
    .filter(({ at, text }) => at >= since && !GENERIC_ROLLBACK_EVENT.test(text))
    .sort((a, b) => a.at - b.at)
    .at(-1);
  return latestEvent === undefined
    ? null
    : sanitizeControllerMessage(latestEvent.text.replace(/^(?:Halt (?:\S+ )?advancement|Rolling back \S+) /, ''));
};

const BUILT_IN_METRIC_PHRASES: readonly (readonly [name: string, words: string])[] = [
  ['request-success-rate', 'success rate'],
  ['request-duration', 'request duration'],
];

const isThresholdWarningForMetric = (warning: string, name: string): boolean => {
  const words = BUILT_IN_METRIC_PHRASES.find(([metricName]) => metricName === name)?.[1] ?? name;
  return warning.startsWith(`${words} `) && /^\S+ [<>] \S+$/.test(warning.slice(words.length + 1));
};

const isWarningAboutCheck = (warning: string, name: string): boolean =>
  isThresholdWarningForMetric(warning, name) || warning.includes(`check ${name} failed`);

const formatMetricThresholds = ({ name, threshold, thresholdRange }: UnknownRecord): string => {
  const { min, max } = asRecord(thresholdRange ?? { [name === 'request-success-rate' ? 'min' : 'max']: threshold });
  const limits = [typeof min === 'number' && `min ${min}`, typeof max === 'number' && `max ${max}`];
  return limits.filter((limit) => limit !== false).join(', ');
};

/**
 * Lists the Canary's metrics and webhooks as checks. Flagger reports no measured values, so advancing to the next step
 * is the only sign that they passed.
 */
const listFlaggerChecks = (
  canary: KubeObject,
  verdict: ControllerCheck['verdict'],
  warning: string | null = null,
): readonly ControllerCheck[] =>
  [
    ...asRecordArray(getAnalysisSpec(canary)['metrics']).map(
      (metric) => [toSanitizedLine(asString(metric['name']) ?? ''), formatMetricThresholds(metric)] as const,
    ),
    ...listWebhookNames(canary, 'pre-rollout', 'rollout').map((name) => [name, 'a webhook'] as const),
  ].map(([name, explanation]) =>
    warning !== null && isWarningAboutCheck(warning, name)
      ? { name, verdict: 'failed', value: null, explanation: warning }
      : { name, verdict, value: null, explanation },
  );

const explainFlaggerRollback = ({ object }: ControllerSnapshot, warning: string | null): Reason => {
  if (warning === null)
    return createReason(
      'engine-failed',
      'Flagger rolled the release back, and no readable Event gives the reason. Check the Flagger logs',
    );
  const text = `Flagger: ${warning}`;
  const metric = listFlaggerChecks(object, 'pending').find(({ name }) => isThresholdWarningForMetric(warning, name));
  if (metric !== undefined) return createReason('metric-failed', text, metric.name);
  if (warning.startsWith('manual webhook')) return createReason('aborted-by-user', text);
  return createReason(
    /^canary \w+ \S+ not ready|^progress deadline/.test(warning) ? 'canary-not-ready' : 'engine-failed',
    text,
  );
};

// The functions below determine which revision a Canary's status describes. They follow fluxcd/flagger 1.44,
// pkg/controller/scheduler.go, pkg/canary/status.go, spec.go and util.go.

const getTargetDeploymentRef = ({ ref, object }: ControllerSnapshot, suffix = ''): ObjectRef =>
  createObjectRef(DEPLOYMENT, ref.namespace, `${getStringAtPointer(object, '/spec/targetRef/name')}${suffix}`);
const getPrimaryDeploymentRef = (snapshot: ControllerSnapshot): ObjectRef =>
  getTargetDeploymentRef(snapshot, '-primary');
const getCanaryPhase = ({ object }: ControllerSnapshot): string => getStringAtPointer(object, '/status/phase');

const isPromotionInProgress = (snapshot: ControllerSnapshot): boolean =>
  ['Promoting', 'Finalising'].includes(getCanaryPhase(snapshot));

/** Flagger gives the primary's pod template a new `flagger-id` at each promotion, and at no other time. */
const getPromotionId = (snapshot: ControllerSnapshot): string =>
  asString(
    getValueAtPointer(
      getCachedObject(snapshot.cache, getPrimaryDeploymentRef(snapshot)) ?? {},
      '/spec/template/metadata/annotations/flagger-id',
    ),
  ) ?? '';

/**
 * Reads the status values by which a later poll detects a new revision. Flagger's spec hash can only be compared, not
 * computed outside Go. `tick` keeps advancing while the phase is Failed, but `turn` does not.
 */
const readStatusBaseline = (
  snapshot: ControllerSnapshot,
): Readonly<Record<'hash' | 'turn' | 'tick' | 'promotion', string>> => ({
  hash: getStringAtPointer(snapshot.object, '/status/lastAppliedSpec'),
  turn: asString(findStatusCondition(snapshot.object['status'], 'Promoted')?.['lastUpdateTime']) ?? '',
  tick: getStringAtPointer(snapshot.object, '/status/lastTransitionTime'),
  // A promotion in progress has already written its id, but must still count as a promotion after the baseline.
  promotion: isPromotionInProgress(snapshot) ? 'in progress' : getPromotionId(snapshot),
});

/** The primary's images do not prove a promotion: a release that changes only configuration has the same ones. */
const hasPromotedSinceBaseline = (snapshot: ControllerSnapshot, { baseline: initial }: FollowedRevision): boolean =>
  getPromotionId(snapshot) !== initial['promotion'];

/** When Flagger detects a new revision after a failed one, it writes the new hash while the phase is still Failed. */
const hasRevisionFailed = (
  snapshot: ControllerSnapshot,
  { baseline: initial, wasThere }: FollowedRevision,
): boolean => {
  const current = readStatusBaseline(snapshot);
  const isNewHash = current.hash !== initial['hash'];
  if (getCanaryPhase(snapshot) !== 'Failed') return false;
  return current.turn === initial['turn']
    ? wasThere && !isNewHash && current.tick !== initial['tick']
    : isNewHash || wasThere;
};

/**
 * Flagger's phase stays Failed if the pod template is reverted to the promoted one. A failed change to a tracked
 * ConfigMap or Secret leaves the same hashes, but in that case the template was not written after the failure.
 */
const isTemplateReverted = (
  snapshot: ControllerSnapshot,
  { baseline: initial, wasThere }: FollowedRevision,
): boolean => {
  const { hash, turn } = readStatusBaseline(snapshot);
  if (
    hash !== getStringAtPointer(snapshot.object, '/status/lastPromotedSpec') ||
    (wasThere && turn !== initial['turn'])
  )
    return false;
  if (Object.keys(asRecord(getValueAtPointer(snapshot.object, '/status/trackedConfigs'))).length === 0) return true;
  const target = getCachedObject(snapshot.cache, getTargetDeploymentRef(snapshot));
  const writers = target === null ? [] : listFieldManagers(target);
  return writers.some(({ at, owns }) => at >= Date.parse(turn) && owns(toManagedFieldPath('spec.template')));
};

/**
 * The primary's pod spec is a copy of the target's, with `-primary` appended to the names of ConfigMaps, Secrets and
 * the app (pkg/canary/deployment_controller.go). A webhook may change either spec, so a difference is only a reason to
 * wait.
 */
const mayHaveUndetectedChange = (snapshot: ControllerSnapshot): boolean => {
  const [target, primary] = [getTargetDeploymentRef(snapshot), getPrimaryDeploymentRef(snapshot)].map((ref) =>
    toCanonicalJson(
      getValueAtPointer(getCachedObject(snapshot.cache, ref) ?? {}, '/spec/template/spec') ?? null,
    ).replaceAll('-primary"', '"'),
  );
  return target !== primary;
};

const getApexServiceName = (snapshot: ControllerSnapshot): string =>
  getStringAtPointer(snapshot.object, '/spec/service/name') || getTargetDeploymentRef(snapshot).name;

const ANALYSIS_PHASES: readonly string[] = ['Progressing', 'WaitingPromotion'];
const GATE_WEBHOOK_BY_PHASE: Readonly<Record<string, string>> = {
  Waiting: 'confirm-rollout',
  WaitingPromotion: 'confirm-promotion',
};

/** True if a promotion has failed and the canary has all traffic. */
const hasPromotionFailed = (snapshot: ControllerSnapshot): boolean =>
  getCanaryPhase(snapshot) === 'Failed' && getCountAtPointer(snapshot.object, '/status/canaryWeight') === 100;

const buildRolledBackStatus = (snapshot: ControllerSnapshot): ExternalReleaseStatus => {
  // The last failed check happened one interval before the rollback, so the search for Events starts earlier.
  const warning = findLatestWarningSince(
    snapshot,
    Date.parse(readStatusBaseline(snapshot).turn) - 1.5 * getAnalysisIntervalMs(snapshot.object),
  );
  const checks = listFlaggerChecks(snapshot.object, 'pending', warning);
  return { ...UNNOTICED_STATUS, phase: 'rolled-back', reason: explainFlaggerRollback(snapshot, warning), checks };
};

/** With `skipAnalysis`, Flagger reports Succeeded before the primary has rolled out, so the primary is checked too. */
const buildPromotionStatus = (snapshot: ControllerSnapshot, hasNewerTemplate: boolean): ExternalReleaseStatus => {
  const primary = getCachedObject(snapshot.cache, getPrimaryDeploymentRef(snapshot));
  const base = {
    ...UNNOTICED_STATUS,
    weight: null,
    checks: listFlaggerChecks(snapshot.object, isAnalysisSkipped(snapshot.object) ? 'ignored' : 'pass'),
  };
  const isPrimaryRolledOut = primary !== null && isDeploymentRolledOut(parseDeployment(primary));
  const isDeadlineExceeded =
    findStatusCondition(primary?.['status'], 'Progressing')?.['reason'] === 'ProgressDeadlineExceeded';
  const isTrafficOnCanary = hasPromotionFailed(snapshot);
  if (isTrafficOnCanary || (isDeadlineExceeded && !isPrimaryRolledOut && getCanaryPhase(snapshot) === 'Succeeded')) {
    const text = `${getPrimaryDeploymentRef(snapshot).name} did not become ready${isTrafficOnCanary ? ', and Flagger has shifted all traffic to the canary' : ''}`;
    return {
      ...base,
      phase: 'stuck',
      weight: isTrafficOnCanary ? ALL_TRAFFIC : null,
      reason: createReason('promote-failed', text),
    };
  }
  const isFinished = isPrimaryRolledOut && (hasNewerTemplate || !isPromotionInProgress(snapshot));
  return { ...base, phase: isFinished ? 'promoted' : 'promoting' };
};

const describePendingGate = (snapshot: ControllerSnapshot): string | null => {
  const type = Object.hasOwn(GATE_WEBHOOK_BY_PHASE, getCanaryPhase(snapshot))
    ? GATE_WEBHOOK_BY_PHASE[getCanaryPhase(snapshot)]
    : undefined;
  return type === undefined ? null : `its ${type} webhook (${listWebhookNames(snapshot.object, type).join(', ')})`;
};

/** In the WaitingPromotion phase, `canaryWeight` is 0 although traffic stays at the last step's weight. */
const findActiveStepIndex = (snapshot: ControllerSnapshot): number => {
  const steps = buildFlaggerSteps(snapshot.object);
  if (getCanaryPhase(snapshot) === 'WaitingPromotion') return steps.length - 1;
  if (getIterationCount(snapshot.object) > 0)
    return getCountAtPointer(snapshot.object, '/status/iterations') > 0 ? 0 : -1;
  return steps.findLastIndex(
    ({ weight }) => weight <= getCountAtPointer(snapshot.object, '/status/canaryWeight') * 100,
  );
};

const buildAnalysisStatus = (snapshot: ControllerSnapshot): ExternalReleaseStatus => {
  const { object } = snapshot;
  const step = findActiveStepIndex(snapshot);
  const [failures, completedIterations] = [
    getCountAtPointer(object, '/status/failedChecks'),
    getCountAtPointer(object, '/status/iterations'),
  ];
  const warning = findLatestWarningSince(snapshot, Date.parse(readStatusBaseline(snapshot).tick) - 1_000);
  const iterations = getIterationCount(object);
  const activities = [
    describePendingGate(snapshot) ??
      (iterations > 0 && completedIterations > 0
        ? `iteration ${Math.min(completedIterations, iterations)}/${iterations}`
        : null),
    failures > 0 ? `${failures}/${getFailedChecksThreshold(object)} failed checks` : null,
    describePendingGate(snapshot) === null ? warning : null,
  ].filter((part) => part !== null);
  return {
    phase: step < 0 ? 'starting' : 'stepping',
    step,
    weight:
      iterations > 0 && completedIterations > iterations
        ? getWeightAfterIterations(object)
        : getCountAtPointer(object, '/status/canaryWeight') * 100 || (buildFlaggerSteps(object)[step]?.weight ?? 0),
    wait: describePendingGate(snapshot) === null ? null : 'approval',
    doing: activities.join('; ') || null,
    reason: null,
    checks: listFlaggerChecks(object, step > 0 || completedIterations > 1 ? 'pass' : 'pending', warning),
  };
};

const readFlaggerReleaseStatus = (snapshot: ControllerSnapshot, revision: FollowedRevision): ExternalReleaseStatus => {
  const [target, primary] = [
    getCachedObject(snapshot.cache, getTargetDeploymentRef(snapshot)),
    getCachedObject(snapshot.cache, getPrimaryDeploymentRef(snapshot)),
  ];
  const phase = getCanaryPhase(snapshot);
  // Flagger also reports Succeeded after the template is reverted, so only the primary shows which version was
  // promoted.
  const isPromoted = hasRevisionTemplate(primary, revision) && hasPromotedSinceBaseline(snapshot, revision);
  if (!hasRevisionTemplate(target, revision))
    return isPromoted ? buildPromotionStatus(snapshot, true) : buildSupersededStatus(target, primary, revision);
  if (isPromoted) return buildPromotionStatus(snapshot, false);
  if (phase === 'Waiting')
    return { ...UNNOTICED_STATUS, phase: 'starting', wait: 'approval', doing: describePendingGate(snapshot) };
  if (ANALYSIS_PHASES.includes(phase))
    return revision.wasThere || readStatusBaseline(snapshot).hash !== revision.baseline['hash']
      ? buildAnalysisStatus(snapshot)
      : UNNOTICED_STATUS;
  const isRolledBack = phase === 'Failed' && !hasPromotionFailed(snapshot) && !isTemplateReverted(snapshot, revision);
  if (hasRevisionTemplate(primary, revision) && !isRolledBack) return buildPromotionStatus(snapshot, false);
  return hasRevisionFailed(snapshot, revision) ? buildRolledBackStatus(snapshot) : UNNOTICED_STATUS;
};

/** Flagger has no abort command. Setting `failedChecks` to the threshold makes it roll back at its next interval. */
const buildAbortRequests = (snapshot: ControllerSnapshot): ReturnType<ExternalController['steer']> => {
  const { ref, object } = snapshot;
  if (isPromotionInProgress(snapshot) || isAnalysisSkipped(object))
    return problem('Flagger cannot abort a promotion. When it has finished, release the previous image');
  if (!ANALYSIS_PHASES.includes(getCanaryPhase(snapshot)))
    return problem('Flagger cannot abort before its analysis has started. The canary has no traffic yet');
  const failedChecksPatch = buildJsonPatchRequest(ref, [
    buildTestOperation('/status/lastAppliedSpec', readStatusBaseline(snapshot).hash),
    buildAddOperation('/status/failedChecks', getFailedChecksThreshold(object)),
  ]);
  const isThresholdReached = getCountAtPointer(object, '/status/failedChecks') >= getFailedChecksThreshold(object);
  return ok([
    ...(isThresholdReached ? [] : [{ ...failedChecksPatch, subresource: 'status' } as const]),
    ...buildSpecFlagPatch(snapshot, 'suspend', false),
  ]);
};

const buildFlaggerCommandRequests: ExternalController['steer'] = (snapshot, command) => {
  const gate = describePendingGate(snapshot);
  const gateProblem = problem(`Flagger is waiting for ${gate}, which only the webhook's server can approve`);
  if (command === 'abort') return buildAbortRequests(snapshot);
  if (command === 'resume') {
    if (isTrueAtPointer(snapshot.object, '/spec/suspend')) return ok(buildSpecFlagPatch(snapshot, 'suspend', false));
    return gate === null ? problem('the release is not paused') : gateProblem;
  }
  if (isPromotionInProgress(snapshot) || isAnalysisSkipped(snapshot.object))
    return problem('Flagger is already promoting it');
  if (command === 'pause') return ok(buildSpecFlagPatch(snapshot, 'suspend', true));
  if (getCanaryPhase(snapshot) === 'Waiting') return gateProblem;
  return ok([...buildSpecFlagPatch(snapshot, 'skipAnalysis', true), ...buildSpecFlagPatch(snapshot, 'suspend', false)]);
};

/**
 * Without `spec.provider`, stalled weights are only a warning, because Flagger ignores the weights if it runs with the
 * kubernetes provider.
 */
const checkAnalysisCanFinish: ExternalController['obstacles'] = (snapshot) => {
  const stallReason = explainStalledWeights(snapshot.object);
  if (stallReason === null) return [];
  const message = `The release would never finish, because ${stallReason}`;
  const advice = 'Set `stepWeight`, increasing `stepWeights` or `iterations` in `spec.analysis`';
  if (getStringAtPointer(snapshot.object, '/spec/provider') !== '')
    return [createFinding('flagger-never-finishes', formatObjectRef(snapshot.ref), message, advice)];
  const conditionalMessage = `The release would never finish unless Flagger runs with \`-mesh-provider=kubernetes\`, because ${stallReason}`;
  return [
    createFinding('flagger-never-finishes', formatObjectRef(snapshot.ref), conditionalMessage, advice, {
      severity: 'warning',
    }),
  ];
};

const checkCanaryReadyForRelease: ExternalController['obstacles'] = (snapshot) => {
  const kind = getStringAtPointer(snapshot.object, '/spec/targetRef/kind');
  if (kind !== 'Deployment')
    return [
      createFinding(
        'controller-target-kind',
        formatObjectRef(snapshot.ref),
        `Its \`targetRef\` is a ${toSanitizedLine(kind)}, but only a Deployment is supported`,
        'Release it without this action',
      ),
    ];
  if (/^(?:|Initializing|Terminat.*)$/.test(getCanaryPhase(snapshot)))
    return [
      createFinding(
        'controller-not-ready',
        formatObjectRef(snapshot.ref),
        `Flagger does not manage ${getTargetDeploymentRef(snapshot).name} yet (phase ${toSanitizedLine(getCanaryPhase(snapshot)) || 'none'}), so a new image would reach all users at once`,
        'Re-run the job when the phase is Initialized',
      ),
    ];
  const failedPromotionMessage =
    'After a failed promotion the canary has all traffic, so a new image would reach all users at once';
  if (hasPromotionFailed(snapshot))
    return [
      createFinding(
        'flagger-failed-promotion',
        formatObjectRef(snapshot.ref),
        failedPromotionMessage,
        `Fix ${getPrimaryDeploymentRef(snapshot).name}, and set the next image manually`,
      ),
    ];
  const skipAnalysisFinding = createFinding(
    'flagger-skip-analysis',
    formatObjectRef(snapshot.ref),
    'Flagger skips its analysis and promotes any version that becomes ready',
    'Remove `spec.skipAnalysis` to get a canary analysis',
  );
  return isAnalysisSkipped(snapshot.object) ? [skipAnalysisFinding] : checkAnalysisCanFinish(snapshot);
};

export const flaggerController: ExternalController = {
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
  // If stable's template is restored, Flagger continues the release with the old pods, and records the abandoned
  // version's hash as promoted.
  returnsToStable: false,
  // During a promotion the canary's pods have traffic, so they would serve the next image without any analysis.
  startsWhilePromoting: false,
  owns: () => true,
  holder: (snapshot) => getTargetDeploymentRef(snapshot),
  reads: (snapshot) => [getPrimaryDeploymentRef(snapshot)],
  details: (snapshot) => [getWarningEventListRef(snapshot)],
  obstacles: checkCanaryReadyForRelease,
  steps: ({ object }) => buildFlaggerSteps(object),
  paceMs: ({ object }) => getAnalysisIntervalMs(object),
  arms: (snapshot) => ({
    stable: {
      owner: getCachedObject(snapshot.cache, getPrimaryDeploymentRef(snapshot)),
      deployment: getPrimaryDeploymentRef(snapshot).name,
      service: `${getApexServiceName(snapshot)}-primary`,
    },
    canary: {
      owner: getCachedObject(snapshot.cache, getTargetDeploymentRef(snapshot)),
      deployment: getTargetDeploymentRef(snapshot).name,
      service: `${getApexServiceName(snapshot)}-canary`,
    },
  }),
  route: (snapshot) => getStringAtPointer(snapshot.object, '/spec/ingressRef/name') || getApexServiceName(snapshot),
  baseline: readStatusBaseline,
  mayHaveMissed: mayHaveUndetectedChange,
  markFor: (_snapshot, _images, id) => id,
  read: (snapshot, revision) => {
    const status = readFlaggerReleaseStatus(snapshot, revision);
    return isTrueAtPointer(snapshot.object, '/spec/suspend') ? { ...status, wait: 'paused' } : status;
  },
  steer: buildFlaggerCommandRequests,
  undo: (snapshot, command) =>
    command === 'pause' || command === 'promote'
      ? buildSpecFlagPatch(snapshot, command === 'pause' ? 'suspend' : 'skipAnalysis', false)
      : [],
};
