import { isSameImage } from '../../base/kube/image-name.ts';
import type { WriteRequest } from '../../base/kube/objects.ts';
import { type CommandName, ROLLOUT_COMMANDS } from '../../base/model/command.ts';
import { type ControllerStatus, isControllerReleaseOver, UNNOTICED_STATUS } from '../../base/model/controller.ts';
import {
  type ControllerRevision,
  isNoteForRevision,
  pickNotifierState,
  type ReleaseNote,
  withMergedCommands,
} from '../../base/model/controller-note.ts';
import type { Plan, RunInfo } from '../../base/model/plan.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import { updateRollout } from '../../base/model/update-rollout.ts';
import { type Ms, problem, type Result } from '../../base/util/units.ts';
import { MIN_FAILURES_FOR_ROLLBACK, ODDS_THRESHOLDS } from '../../core/analysis/verdicts.ts';
import { createInitialRollout } from '../../core/rollout/run.ts';
import { createStageState, recordObservedPods, recordPodRestarts } from '../../core/rollout/watch.ts';
import { getRevisionAnnotation, listPodTemplateImages, podTemplateMatchesRevision } from './adapters/shared.ts';
import type { ControllerContext, ControllerPoll, TrackedRelease } from './context.ts';
import { applyControllerStatus } from './machine/apply-status.ts';
import { findPodTemplateObject, findVersionPodOwner, summariseControllerPods } from './observe.ts';
import { readReleaseNote } from './release-note.ts';

/** Returns the revision that the pod template currently has. */
export const readCurrentRevision = (snapshot: ControllerPoll): ControllerRevision => ({
  images: listPodTemplateImages(findPodTemplateObject(snapshot)),
  annotationValue: getRevisionAnnotation(findPodTemplateObject(snapshot)),
  initialStatus: snapshot.controller.readBaseline(snapshot),
  wasAlreadyApplied: true,
});

const MINUTE: Ms = 60_000;

/** The settings for a release that this action did not start, and therefore does not analyse. */
const NO_ANALYSIS_SETTINGS: Pick<ReleaseNote, 'metrics' | 'analysis' | 'timings' | 'policy'> = {
  metrics: [],
  analysis: {
    ...ODDS_THRESHOLDS.balanced,
    minFailures: MIN_FAILURES_FOR_ROLLBACK,
    minRequests: 0,
    requireEvidence: null,
    ignoreFirstMs: 0,
    mode: 'decide',
    podsMode: 'decide',
    calibrations: {},
  },
  timings: {
    timeoutMs: 60 * MINUTE,
    readyTimeoutMs: 5 * MINUTE,
    noDataTimeoutMs: 5 * MINUTE,
    drainMs: 0,
    settleMs: 0,
    gitOpsRevertWaitMs: 0,
    verifyTimeoutMs: MINUTE,
    pollIntervalMs: MINUTE,
    counterIntervalMs: MINUTE,
    queryIntervalMs: MINUTE,
    minWindowMs: MINUTE,
    finalHoldMs: 0,
  },
  policy: { until: null, holdMs: 0, onCancel: 'keep', approval: { approvers: [], selfApproval: true, timeoutMs: 0 } },
};

const UNKNOWN_RUN: RunInfo = { id: '', url: null, commit: null, repository: null, actor: null, pullRequest: null };

/**
 * Creates the record of a Flagger or Argo Rollouts release from the cluster's current state, with no workflow run and
 * no metrics.
 */
export const createControllerReleaseNoteFromCluster = (snapshot: ControllerPoll, deployment: string): ReleaseNote => ({
  ...NO_ANALYSIS_SETTINGS,
  id: snapshot.ref.name,
  deployment,
  run: UNKNOWN_RUN,
  revision: readCurrentRevision(snapshot),
  fromImages: listPodTemplateImages(findVersionPodOwner(snapshot, 'stable')),
  startedAt: snapshot.polledAt,
  lastWatchedAt: null,
  steps: [],
  commands: [],
  abortReason: null,
  reportedFingerprint: '',
  failedReports: 0,
});

/**
 * Builds the rollout plan of a Flagger or Argo Rollouts release. The steps are re-read from the Canary or Rollout each
 * time, because users may edit them during a release.
 */
export const buildControllerPlan = (snapshot: ControllerPoll, note: ReleaseNote): Plan => {
  const { run, fromImages, metrics, analysis, timings, policy, deployment } = note;
  const { controller, ref } = snapshot;
  return {
    controller: { title: controller.title, object: ref },
    target: {
      rolloutId: note.id,
      namespace: ref.namespace,
      deployment,
      canaryDeployment: deployment,
      service: null,
      canaryService: null,
      router: controller.title,
      routes: [ref],
      images: note.revision.images,
      labelOverrides: {},
      template: null,
      copiedResources: [],
      autoscaler: null,
      existingCanary: null,
      annotations: {},
    },
    capabilities: {
      splitUnit: 'requests',
      weightGranularity: 1,
      verificationLevel: 'V0',
      settleMs: 0,
      allowsZeroWeight: true,
      supportsAllTraffic: true,
      supportsHeader: false,
      supportsCookie: false,
      supportsMirror: false,
    },
    steps: controller
      .listSteps(snapshot)
      .map((step) => ({ ...step, configuredWeight: step.weight, canaryReplicas: 1 })),
    run,
    fromImages,
    metrics,
    analysis,
    timings,
    policy,
    stableReplicas: 1,
    stableTemplateHash: '',
    fieldOwners: {},
    originalRoutes: null,
    watchdog: null,
    bypassingObjects: [],
    ...(note.directScrape && { directScrape: note.directScrape }),
    ...(note.configChanges && { configChanges: note.configChanges }),
    promoteAt: 'all-traffic',
  };
};

export const getControllerStatus = ({ rollout }: TrackedRelease): ControllerStatus =>
  rollout.controllerState?.status ?? UNNOTICED_STATUS;

/** Returns the API requests that carry out a command, or the reason why it cannot be carried out. */
export const buildCommandRequests = (
  { snapshot, note }: Pick<TrackedRelease, 'snapshot' | 'note'>,
  status: ControllerStatus,
  name: CommandName,
): Result<readonly WriteRequest[], string> => {
  if (isControllerReleaseOver(status)) return problem('the release has ended');
  if (name !== 'abort' && (note.abortReason !== null || status.phase === 'returning'))
    return problem('the release is already rolling back');
  if (name === 'pause' && status.wait === 'paused') return problem('the release is already paused');
  // Until the controller has detected the new revision, a command would affect the previous one.
  if (status.phase === 'unnoticed' && !(name === 'resume' && status.wait === 'paused'))
    return problem(`${snapshot.controller.title} has not started the release yet. Try again when it has`);
  return snapshot.controller.planCommand(snapshot, name);
};

/**
 * Reads the status of a release from the Flagger Canary or Argo Rollout. An annotation on the pod template normally
 * identifies the release, but `helm upgrade --force` and `kubectl replace` remove it. The release is then identified by
 * its images, unless stable already had the same ones.
 */
const readReleaseStatus = (snapshot: ControllerPoll, { revision, fromImages }: ReleaseNote): ControllerStatus => {
  const reportedStatus = snapshot.controller.read(snapshot, revision);
  const revisionByImages = { ...revision, annotationValue: null, wasAlreadyApplied: true };
  const isAnnotationMissing = [findPodTemplateObject(snapshot), findVersionPodOwner(snapshot, 'stable')].some(
    (object) => getRevisionAnnotation(object) === null && podTemplateMatchesRevision(object, revisionByImages),
  );
  const hasNewImage = revision.images.some(
    ({ container, image }) =>
      !fromImages.some(
        (previousImage) => previousImage.container === container && isSameImage(previousImage.image, image),
      ),
  );
  if (reportedStatus.phase === 'superseded' && isAnnotationMissing && hasNewImage)
    return snapshot.controller.read(snapshot, revisionByImages);
  return reportedStatus;
};

/**
 * After the last step, replaces the planned steps with those that actually ran, if they differ. Otherwise Flagger's
 * default iterations would vanish from the report, because the Canary only shows them while they run.
 */
const withExecutedSteps = (plan: Plan, { record: { steps } }: Rollout, status: ControllerStatus): Plan => {
  const areStepsOver = isControllerReleaseOver(status) || status.phase === 'promoting' || status.phase === 'stuck';
  if (!areStepsOver || steps.every(({ weight }, index) => weight === plan.steps[index]?.weight)) return plan;
  const executedSteps = steps.map(({ weight, intervalMs }) => ({ weight, intervalMs, configuredWeight: weight }));
  return { ...plan, steps: executedSteps.map((step) => ({ ...step, needsApproval: false, canaryReplicas: 1 })) };
};

/**
 * Updates this job's view of a Flagger or Argo Rollouts release with the latest poll. Also merges in the commands that
 * other jobs recorded in the annotation on the Canary or Rollout.
 */
export const updateTrackedRelease = (
  { clock }: ControllerContext,
  previous: TrackedRelease,
  snapshot: ControllerPoll = previous.snapshot,
): TrackedRelease => {
  const savedNote = readReleaseNote(snapshot.object);
  const isNoteForThisRelease = savedNote !== null && isNoteForRevision(savedNote, previous.note.revision);
  const note = isNoteForThisRelease ? withMergedCommands(previous.note, savedNote) : previous.note;
  const observation = summariseControllerPods(snapshot);
  const reportedStatus = readReleaseStatus(snapshot, note);
  const podProblem =
    reportedStatus.phase === 'unnoticed' || isControllerReleaseOver(reportedStatus)
      ? null
      : observation.canary?.problem;
  const status = {
    ...reportedStatus,
    wait: isControllerReleaseOver(reportedStatus) ? null : reportedStatus.wait,
    activity: podProblem ?? reportedStatus.activity,
  };
  const availableCommands = ROLLOUT_COMMANDS.filter(
    (name) => buildCommandRequests({ snapshot, note }, status, name).ok,
  );
  const metrics = recordPodRestarts(previous.rollout.analysis.metrics, observation);
  // Pod health is recorded only during the traffic steps. Before and after them, the canary pods of Flagger or Argo
  // Rollouts may run a different version.
  const observedRollout =
    previous.rollout.phase === 'progressing' ? recordObservedPods(previous.rollout, observation) : previous.rollout;
  const updatedRollout = updateRollout(observedRollout, {
    plan: withExecutedSteps(buildControllerPlan(snapshot, note), observedRollout, status),
    observation,
    analysis: { metrics },
  });
  return {
    snapshot,
    note,
    rollout: applyControllerStatus(updatedRollout, { status, availableCommands }, note, clock.now()),
  };
};

/**
 * Restores a release from its annotation on the Flagger Canary or Argo Rollout, as the last job left it. The
 * controller's current status is not applied yet.
 */
export const restoreTrackedRelease = (
  { clock }: ControllerContext,
  snapshot: ControllerPoll,
  note: ReleaseNote,
): TrackedRelease => {
  const { steps, startedAt, lastWatchedAt } = note;
  const now = clock.now();
  const rollout = updateRollout(createInitialRollout(buildControllerPlan(snapshot, note), startedAt), {
    record: { steps, ...pickNotifierState(note) },
    step: steps.length - 1,
    stage: createStageState('bake', now, now),
    effects: { polledAt: lastWatchedAt ?? startedAt },
    analysis: { unanalysedPeriods: lastWatchedAt === null ? [] : [{ from: lastWatchedAt, to: now }] },
  });
  return { snapshot, note, rollout };
};

export const withReleaseWarnings = (release: TrackedRelease, ...warnings: readonly string[]): TrackedRelease => ({
  ...release,
  rollout: updateRollout(release.rollout, {
    record: { warnings: [...new Set([...release.rollout.record.warnings, ...warnings])] },
  }),
});
