import { copiedResourcesOf } from '../../kube/objects/managed.ts';
import { refText } from '../../kube/objects/objects.ts';
import { formatDuration, formatWeight } from '../../util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';
import { type AskedWorkflow, isJob, testKind } from '../model/checks.ts';
import { hasMatch } from '../model/cohort.ts';
import { cohortText } from '../model/cohort-text.ts';
import type { Command } from '../model/command.ts';
import type { Entry } from '../model/journal.ts';
import { requestText } from '../model/load.ts';
import type { Plan } from '../model/plan.ts';
import type { Event, MetricState, Rollout, StageName } from '../model/rollout.ts';
import { findStableRequirement } from '../model/serving.ts';
import type { VerificationLevel } from '../model/traffic.ts';
import { startingText } from '../model/workload-kind.ts';
import { allTrafficOf } from './bypass-traffic.ts';
import { metricsText, metricText } from './describe-metrics.ts';
import { podTroubleOf } from './describe-pods.ts';
import { drainWasSeen } from './drain.ts';
import { isCleaning } from './phases/cleaning.ts';
import { isInPlace, isOldVersion } from './phases/in-place.ts';
import { loadStageMs, loadText } from './phases/load.ts';
import { isKeeping } from './phases/promoting.ts';
import { record } from './record.ts';
import { isTerminal, ruleOf } from './stage.ts';
import { passedWithoutData } from './steps.ts';
import { waitsForApproval } from './waiting.ts';

/** The log lines for one event. Changes are `info` or above; polls and bookkeeping are `debug`. Pure. */
export const describe = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => [
  // As recorded, before what follows from it: a new weight begins with empty tallies.
  ...samplesOf(before, event, event.kind === 'sampled' ? record(before, event) : after),
  ...troubleOf(before, event, after),
  ...waitsBegun(before, event, after),
  ...commandEntries(before, event, after, (rollout, text, level) => entry(rollout, event.now, text, level)),
  ...stepPassed(before, event, after),
  ...transitionOf(before, event, after),
  ...stageEntered(before, event, after),
  ...ended(before, event, after),
];

const groupOf = (rollout: Rollout): string => {
  switch (rollout.phase) {
    case 'preparing':
      return 'Prepare';
    case 'progressing': {
      const step = rollout.plan.steps[rollout.step];
      return `Step ${rollout.step + 1}/${rollout.plan.steps.length}: ${formatWeight(step?.weight ?? 0)}`;
    }
    case 'promoting':
    case 'promoted':
      return 'Promote';
    case 'rolling-back':
    case 'rolled-back':
      return 'Roll back';
    case 'halted':
    case 'left':
      return 'Result';
  }
};

const entry = (rollout: Rollout, at: Ms, text: string, level: Entry['level'] = 'info'): Entry => ({
  at,
  group: groupOf(rollout),
  level,
  text,
});

const sentences = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join('. ');

const podsText = (count: number): string => `${count} ${count === 1 ? 'pod' : 'pods'}`;

// --- heartbeat ----------------------------------------------------------------

/** Stages in which the metrics are about the current weight. */
const ANALYSED: readonly StageName[] = ['bake', 'all-traffic', 'return-some', 'return-all'];

/** Where the rollout is, what it is waiting for, and the current metrics. */
export const heartbeat = (rollout: Rollout, now: Ms): Entry => {
  const weight = `Canary at ${formatWeight(rollout.traffic.wanted.canary)}`;
  const metrics = ANALYSED.includes(rollout.stage.name) ? metricsText(rollout, now) : '';
  return entry(rollout, now, sentences(`${weight}, ${activityText(rollout, now)}`, metrics));
};

const activityText = (rollout: Rollout, now: Ms): string => {
  const { stage, paused, plan, step } = rollout;
  if (paused !== null) return `paused for ${formatDuration(now - paused.since)}`;
  if (waitsForApproval(rollout)) return 'waiting for approval';
  const intervalMs = plan.steps[step]?.intervalMs ?? 0;
  if (stage.name === 'bake' && stage.heldMs < intervalMs)
    return `${formatDuration(stage.heldMs)} of ${formatDuration(intervalMs)}`;
  if (rollout.waits.length > 0) return 'waiting for more data';
  return `waiting for ${ruleOf(rollout)?.waitingFor(rollout, now) ?? 'the analysis'}`;
};

// --- analysis -----------------------------------------------------------------

/** The verdict is already in, so a suspicious metric changes nothing. */
const QUIET: readonly StageName[] = ['way-back', 'drain', 'stable-ready'];

const samplesOf = (before: Rollout, event: Event, recorded: Rollout): readonly Entry[] => {
  if (event.kind !== 'sampled') return [];
  const effect = before.open.find(({ id }) => id === event.effect);
  if (effect?.kind !== 'query') return [];
  // The verdict may have ended the phase in which the sample was taken; its line belongs to that one.
  return [
    ...effect.metrics.flatMap((name) => {
      const state = recorded.metrics.find((metric) => metric.name === name);
      return state === undefined ? [] : [entry(before, event.now, metricText(recorded, state, event.now), 'debug')];
    }),
    ...recorded.metrics.flatMap((state) => suspicionOf(before, state, event.now)),
  ];
};

/** Logged once each: a metric starts to hold the weight, or a dry-run metric would have rolled back. */
const suspicionOf = (before: Rollout, state: MetricState, now: Ms): readonly Entry[] => {
  const old = before.metrics.find(({ name }) => name === state.name);
  const { verdict, wouldHave, name } = state;
  if (wouldHave !== null && old?.wouldHave === null)
    return [entry(before, now, `Dry run, would have rolled back. ${name}: ${wouldHave.explanation}`, 'warning')];
  const begins = verdict.kind === 'held' && old?.verdict.kind !== 'held' && !QUIET.includes(before.stage.name);
  return begins ? [entry(before, now, `Holding the weight. ${name}: ${verdict.explanation}`, 'warning')] : [];
};

/** Missing data is logged when it starts to hold the step up. Other waits appear in the heartbeat. */
const waitsBegun = (before: Rollout, event: Event, after: Rollout): readonly Entry[] =>
  after.waits.flatMap((wait) =>
    wait.kind === 'no-data' && !before.waits.some((old) => old.kind === 'no-data' && old.metric === wait.metric)
      ? [entry(after, event.now, `Waiting for metrics (${wait.why})`, 'warning')]
      : [],
  );

const stepPassed = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => {
  if (before.stage.name === 'load' && after.stage.name !== 'load' && after.reason === null)
    return [entry(before, event.now, sentences('Load test passed', loadText(after)))];
  const isPassed = ({ steps }: Rollout): boolean => steps[before.step]?.verdict === 'passed';
  if (before.phase !== 'progressing' || isPassed(before) || !isPassed(after)) return [];
  const step = after.steps[before.step];
  const outcome = step !== undefined && passedWithoutData(after, step) ? 'Step ended without analysis' : 'Step passed';
  // The next weight starts with empty counts, so these come from the state before it.
  return [entry(before, event.now, sentences(outcome, metricsText(record(before, event), event.now)))];
};

const describeEndOfSteps = (rollout: Rollout): string => {
  if (rollout.skipsSteps) return 'Skipping the remaining steps';
  const count = rollout.steps.filter((step) => passedWithoutData(rollout, step)).length;
  return count === 0 ? 'All steps passed' : `All steps ended, ${count} of ${rollout.steps.length} without analysis`;
};

// --- errors -------------------------------------------------------------------

const troubleOf = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => {
  if (event.kind === 'written' && event.outcome.kind !== 'done') {
    // The rollback that follows logs it.
    if (event.outcome.code === 'migration-failed') return [];
    return [entry(before, event.now, `Could not apply a change: ${event.outcome.reason}`, 'warning')];
  }
  if (event.kind === 'observe-failed' && before.stage.trouble !== event.reason) {
    return [entry(before, event.now, `Could not read from the API server: ${event.reason}`, 'warning')];
  }
  if (event.kind === 'save-failed')
    return [entry(before, event.now, `Could not save the rollout state: ${event.reason}`, 'warning')];
  const unsent = after.load?.trouble ?? null;
  // Where pods are the weight, there are none while the first one starts.
  if (unsent !== null && unsent !== before.load?.trouble && after.stage.name !== 'shift')
    return [entry(after, event.now, `Could not analyse \`load\`: ${unsent}`, 'warning')];
  const pods = podTroubleOf(before, event, after);
  const news = [...(pods === null ? [] : [pods]), ...after.warnings.slice(before.warnings.length)];
  return news.map((text) => entry(after, event.now, text, 'warning'));
};

const isLastResort = ({ open }: Rollout, id: number): boolean =>
  open.some((effect) => effect.id === id && effect.kind === 'write' && effect.intent.kind === 'last-resort');

/** The canary scales up for the next weight during the current step. */
const podsAhead = ({ stage, open }: Rollout, id: number): number | null => {
  const effect = stage.name === 'bake' ? open.find((one) => one.id === id) : undefined;
  const isScaling = effect?.kind === 'write' && !effect.superseded && effect.intent.kind === 'workload';
  return isScaling && effect.intent.stage.kind === 'canary' ? effect.intent.stage.replicas : null;
};

// --- transitions --------------------------------------------------------------

const transitionOf = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => {
  const isSameStage = before.stage.name === after.stage.name && before.phase === after.phase;
  if (
    event.kind === 'observed' &&
    isSameStage &&
    before.stage.write.kind === 'done' &&
    after.stage.write.kind === 'none'
  )
    return [entry(after, event.now, 'The last change is no longer in effect. Applying it again', 'warning')];
  if (event.kind === 'cancel-requested' && isSameStage && after.phase === 'promoting')
    return [
      entry(
        after,
        event.now,
        'Ignoring the cancellation, because finishing this stage is the safest option',
        'warning',
      ),
    ];
  if (event.kind === 'written' && event.outcome.kind === 'done' && isLastResort(before, event.effect)) {
    const text = `Could not restore the weights. Service ${after.plan.target.canaryService} now selects the stable pods instead`;
    return [entry(after, event.now, text, 'warning')];
  }
  const ahead = event.kind === 'written' && event.outcome.kind === 'done' ? podsAhead(before, event.effect) : null;
  if (ahead !== null)
    return [entry(before, event.now, `Scaling the canary to ${podsText(ahead)} ahead of the next weight`)];
  if (before.phase !== 'rolling-back' && after.phase === 'rolling-back') {
    return [entry(after, event.now, `Rolling back. ${after.reason?.text ?? ''}`, 'error')];
  }
  if (!isKeeping(before.stage.name) && after.stage.name === 'keep-canary') {
    return [
      entry(
        after,
        event.now,
        `Promotion stopped. ${after.reason?.text ?? ''}. ${
          after.traffic.wanted.canary === before.traffic.wanted.canary
            ? 'Traffic is unchanged'
            : 'Shifting traffic to the canary, which passed the analysis'
        }`,
        'error',
      ),
    ];
  }
  return [];
};

const stageEntered = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => {
  const isSame =
    before.stage.name === after.stage.name && before.stage.since === after.stage.since && before.phase === after.phase;
  const lines: Entry[] = [];
  if (drainEnded(before, after)) {
    const stage = before.stage.name === 'drain' ? before.stage : { ...before.stage, since: event.now };
    const wasSeen = [before, after].some((rollout) => drainWasSeen({ ...rollout, stage }, event.now));
    lines.push(entry(before, event.now, wasSeen ? 'Canary drained' : 'Drain period ended'));
  }
  const text = isSame && event.kind !== 'started' ? null : stageText(after);
  return text === null || isTerminal(after.phase)
    ? lines
    : [...lines, entry(after, event.now, text, isRoutine(after) ? 'debug' : 'info')];
};

/** Bookkeeping, and stages whose result is logged a moment later. A slow one shows in the heartbeat. */
const ROUTINE: readonly StageName[] = ['claim', 'canary-service', 'settle', 'remove-service', 'unclaim'];

const isRoutine = (rollout: Rollout): boolean =>
  ROUTINE.includes(rollout.stage.name) || (rollout.stage.name === 'scale' && !scalesUp(rollout));

const scalesUp = ({ plan, step, observation }: Rollout): boolean =>
  (observation?.canary?.replicas ?? 0) < (plan.steps[step]?.canaryReplicas ?? 0);

/** Also when the canary was already drained, so that the stage was skipped. */
const drainEnded = (before: Rollout, after: Rollout): boolean => {
  if (before.stage.name === 'drain') return after.stage.name !== 'drain';
  const isReturned = before.stage.name === 'way-back' || before.stage.name === 'return-all';
  return isReturned && after.traffic.firstAt !== null && after.stage.name !== 'drain' && isCleaning(after.stage.name);
};

const ended = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => {
  if (isTerminal(before.phase) || !isTerminal(after.phase)) return [];
  const took = formatDuration(event.now - after.startedAt);
  const reason = after.reason?.text ?? '';
  switch (after.phase) {
    case 'promoted':
      return [entry(after, event.now, `Promoted after ${took}`)];
    case 'rolled-back':
      return [entry(after, event.now, `Rolled back after ${took}. ${reason}`, 'error')];
    case 'left':
      return [entry(after, event.now, leftText(after, event.now), 'warning')];
    default:
      return [entry(after, event.now, `Halted after ${took}. ${reason}`, 'error')];
  }
};

const leftText = ({ plan, traffic, reason, paused }: Rollout, now: Ms): string => {
  const left = Math.max(0, (paused?.since ?? now) + plan.conduct.holdMs - now);
  return `Paused with the canary at ${formatWeight(traffic.wanted.canary)}. ${reason?.text ?? ''}. No analysis runs until a job resumes it, and \`hold\` expires in ${formatDuration(left)}`;
};

type Say = (rollout: Rollout, text: string, level?: Entry['level']) => Entry;

/** Log lines for commands, approvals and checks. */
const commandEntries = (before: Rollout, event: Event, after: Rollout, say: Say): readonly Entry[] => [
  ...(event.kind === 'commanded' ? answered(before, event.command, after, say) : []),
  ...approvalOf(before, after, say),
  ...workflowsOf(before, after, say),
];

const answered = (before: Rollout, command: Command, after: Rollout, say: Say): readonly Entry[] => {
  const asked = after.asked.at(-1);
  if (after.asked.length === before.asked.length || asked === undefined) return [];
  const who = command.by ?? 'a cluster user';
  if (asked.refused !== null)
    return [say(before, `Rejected \`${command.name}\` from ${who}: ${asked.refused}`, 'warning')];
  return [say(before, `Received \`${command.name}\` from ${who}${consequence(before, command, after)}`)];
};

const consequence = (before: Rollout, { name }: Command, after: Rollout): string => {
  const weight = formatWeight(after.traffic.wanted.canary);
  switch (name) {
    case 'pause':
      return `. Holding at ${weight} for up to ${formatDuration(after.plan.conduct.holdMs)} while the analysis continues`;
    case 'resume':
      return waitsForApproval(before) ? '. Step approved' : '';
    case 'promote':
      return before.phase === 'progressing' ? '. Skipping the remaining steps' : '';
    case 'abort':
      return '';
  }
};

const approvalOf = (before: Rollout, after: Rollout, say: Say): readonly Entry[] => {
  if (!waitsForApproval(after) || waitsForApproval(before)) return [];
  const { approvers, timeoutMs } = after.plan.conduct.approval;
  const who = approvers.length === 0 ? 'any user who can send commands' : approvers.join(', ');
  const comment = after.plan.run.pullRequest === null ? '' : ' or comment `/canary resume`';
  return [
    say(
      after,
      `Waiting for approval by ${who}, for up to ${formatDuration(timeoutMs)}. The analysis continues. To approve, run a job with \`command: resume\`${comment}`,
    ),
  ];
};

// --- workflows and Jobs -------------------------------------------------------

/** Status changes of workflow and Job checks. A failure is logged with the rollback that it causes. */
const workflowsOf = (before: Rollout, after: Rollout, say: Say): readonly Entry[] =>
  before.workflows === after.workflows
    ? []
    : (after.workflows ?? []).flatMap((one, index) => {
        const news = sentence(before.workflows?.[index], one);
        return news === null ? [] : [say(after, `The ${testKind(one)} ${one.file} ${news.text}`, news.level)];
      });

type Sentence = Pick<Entry, 'text'> & Partial<Pick<Entry, 'level'>>;

const sentence = (old: AskedWorkflow | undefined, one: AskedWorkflow): Sentence | null => {
  if (old === undefined) return { text: 'is starting' };
  if (one.endedAt !== null && old.endedAt === null) return ending(one);
  if (one.endedAt !== null) return null;
  const [run, why] = [one.run?.url ?? null, one.why];
  if (run !== null && old.run === null) return { text: `is running: ${run}${why === null ? '' : ` (${why})`}` };
  if (isJob(one) && one.state === 'started' && old.state === 'asked') return { text: 'is running' };
  if (why === null || why === old.why) return null;
  if (one.rateLimitedMs !== old.rateLimitedMs)
    return {
      text: `is delayed: ${why}. The rollout waits, and this time does not count towards \`within\``,
      level: 'warning',
    };
  if (isJob(one) && one.state === 'asked') return { text: `has not started yet: ${why}`, level: 'warning' };
  if (run === null && !isJob(one)) return { text: `has no run yet: ${why}`, level: 'warning' };
  return one.state === 'unheard'
    ? { text: `has an unknown status: ${why}`, level: 'warning' }
    : { text: `is in progress: ${why}` };
};

const ending = ({ state, why, askedAt, endedAt }: AskedWorkflow): Sentence | null => {
  if (state === 'passed') return { text: `passed after ${formatDuration((endedAt ?? askedAt) - askedAt)}` };
  if (state !== 'dropped') return null;
  return why === null
    ? { text: 'was cancelled because its result is no longer needed' }
    : { text: `could not be cancelled: ${why}`, level: 'warning' };
};

const VERIFIED: Readonly<Record<VerificationLevel, string>> = {
  V0: 'written to the route',
  V1: 'accepted by the router',
  V2: 'programmed in the data plane',
  V3: 'confirmed by metrics',
  V4: 'confirmed by metrics',
};

const STAGE_TEXT: Readonly<Partial<Record<StageName, (rollout: Rollout) => string>>> = {
  'yield-traffic': () =>
    'The chart has the route or the autoscaler, so all traffic returns to stable before Helm runs. Users get the old version until its pods are replaced',
  claim: ({ plan }) => `Annotating the objects of ${plan.target.namespace}/${plan.target.deployment} for this rollout`,
  'canary-service': ({ plan }) => `Creating Service ${plan.target.canaryService}`,
  pin: ({ plan }) => `Pinning traffic to ${plan.target.succeeds?.stable}`,
  withdraw: ({ plan }) => `Redeploying the old version to replace ${plan.target.canaryDeployment}`,
  preview: () => 'Starting a preview pod with the new version',
  'preview-ready': () => 'Waiting for the preview pod',
  canary: ({ plan }) => startingText(plan.target),
  smoke: ({ plan }) => `Running HTTP checks against the canary: ${plan.smoke?.map(({ path }) => path).join(', ')}`,
  load: ({ plan }) =>
    `Analysing the canary under load for ${formatDuration(loadStageMs(plan))} before it gets traffic: ${plan.load?.requests.map(requestText).join(', ')}`,
  watchdog: ({ plan }) =>
    `Starting the watchdog. It shifts traffic back to stable if this run stops responding for ${formatDuration(plan.watchdog?.afterMs ?? 0)}`,
  'hold-autoscaler': ({ plan }) =>
    isPaused(plan)
      ? `Pausing ${autoscalerText(plan)}`
      : `Holding ${autoscalerText(plan)} at ${podsText(plan.stableReplicas)} or more`,
  companions: ({ plan }) => `Copying ${copiesText(copiedResourcesOf(plan.target, false))} for the canary`,
  'scraped-services': ({ plan }) =>
    `Copying ${copiesText(copiedResourcesOf(plan.target, true))} so that the canary is scraped`,
  'read-stable': ({ plan }) => `Checking which version Deployment ${plan.target.deployment} runs`,
  'await-stable': ({ plan }) => `Waiting for Deployment ${plan.target.deployment} to run the analysed version`,
  'route-entry': () => 'Canary is ready. Adding it to the route with weight 0',
  'open-preview': ({ plan: { target } }) =>
    target.preview === undefined ? '' : `Routing requests with ${cohortText(target.preview.cohort)} to the preview`,
  settle: ({ plan }) =>
    `Waiting ${formatDuration(plan.timings.standMs)} to check that the route change is not reverted`,
  scale: (rollout) => {
    const pods = podsText(rollout.plan.steps[rollout.step]?.canaryReplicas ?? 0);
    return scalesUp(rollout) ? `Scaling the canary to ${pods}` : `Checking that the canary has ${pods} ready`;
  },
  'end-cohort': () => 'The `match` step is over. Removing its rule from the route',
  shift: ({ traffic, plan }) =>
    hasMatch(plan.target) && traffic.wanted.cohort !== null
      ? `Routing requests with ${cohortText(traffic.wanted.cohort)} to the canary`
      : traffic.wanted.mirror > 0
        ? `Mirroring ${formatWeight(traffic.wanted.mirror)} of requests to the canary`
        : (switchText(plan, traffic.wanted.canary) ??
          `Setting canary weight to ${formatWeight(traffic.wanted.canary)}`),
  bake: ({ traffic, plan, step, skipsSteps }) =>
    `Canary weight is ${formatWeight(traffic.wanted.canary)} (${traffic.rung === null ? 'not verified' : VERIFIED[traffic.rung]}). ${skipsSteps ? 'Analysing the canary once before skipping the remaining steps' : `Holding for ${formatDuration(plan.steps[step]?.intervalMs ?? 0)}`}`,
  capacity: (rollout) => `${describeEndOfSteps(rollout)}. Checking that the canary has enough pods for all traffic`,
  'all-traffic': (rollout) => `Shifting ${allTrafficOf(rollout)} to the canary`,
  commit: () => 'Promoting. Automatic rollback is no longer available',
  'update-stable': ({ plan, traffic }) =>
    `Updating stable Deployment ${plan.target.deployment}${isInPlace(plan) ? ` in place, with the canary at ${formatWeight(traffic.wanted.canary)}` : ''}`,
  'stable-ready': () => 'Waiting for stable to roll out',
  'without-canary': () => 'The canary has no ready pods. Shifting all traffic back to stable',
  'without-stable': ({ plan }) =>
    findStableRequirement(plan) === null
      ? 'Stable has no ready pods. Shifting all traffic to the canary'
      : 'Stable has no ready pods. Setting canary weight to 100%, which takes effect once a stable pod is ready',
  'revert-stable': ({ observation, plan }) =>
    observation?.stable?.isReleased === true
      ? `Reverting Deployment ${plan.target.deployment} to the old version`
      : `Waiting for Deployment ${plan.target.deployment} to be ready`,
  'return-some': ({ undoes, plan, traffic, observation }) =>
    isInPlace(plan) && !undoes
      ? `Stable is updated. Analysing it at ${formatWeight(ALL_TRAFFIC - traffic.wanted.canary)} of traffic`
      : `Stable is ready${undoes && isOldVersion(plan, observation?.stable) ? ' and runs the old version' : ''}. Shifting ${formatWeight(ALL_TRAFFIC - traffic.wanted.canary)} of traffic back to it`,
  'return-all': () => 'Shifting all traffic back to stable',
  'keep-canary': ({ traffic }) =>
    traffic.wanted.canary === ALL_TRAFFIC
      ? 'Shifting all traffic to the canary'
      : `Setting canary weight to ${formatWeight(traffic.wanted.canary)}, the most that its pods can serve`,
  'keep-capacity': () => 'Scaling the canary for all traffic',
  'way-back': ({ plan, traffic }) =>
    plan.abilities.unit === 'pods' && traffic.firstAt !== null
      ? 'Shifting all traffic back to stable. Scaling the canary to 0 and waiting for its pods to terminate'
      : 'Shifting all traffic back to stable',
  drain: () => 'Draining the canary',
  'restore-route': () => 'Restoring the original route',
  'hold-canary': ({ plan }) =>
    `Keeping Deployment ${plan.target.canaryDeployment} for ${formatDuration(plan.conduct.holdMs)}, without traffic`,
  'remove-canary': ({ plan }) => `Deleting Deployment ${plan.target.canaryDeployment}`,
  'give-back': ({ plan }) => `Restoring Deployment ${plan.target.canaryDeployment}`,
  'remove-service': ({ plan }) => `Deleting Service ${plan.target.canaryService}`,
  'remove-companions': ({ plan }) => `Deleting the canary's copies of ${copiesText(plan.target.companions)}`,
  'release-autoscaler': ({ plan }) =>
    isPaused(plan) ? `Resuming ${autoscalerText(plan)}` : `Restoring the replica limits of ${autoscalerText(plan)}`,
  unclaim: () => "Removing this rollout's annotations",
};

const switchText = ({ target: { selectors, service } }: Plan, weight: number): string | null => {
  if (selectors === undefined) return null;
  return weight === 0
    ? `Service ${service} still selects stable. The canary has no users yet`
    : `Switching the selector of Service ${service} to the canary. Open connections stay on stable`;
};

const isPaused = ({ target }: Plan): boolean => target.autoscaler?.ref.kind === 'ScaledObject';

const autoscalerText = ({ target }: Plan): string =>
  target.autoscaler === null ? 'the autoscaler' : refText(target.autoscaler.ref);

const copiesText = (companions: Plan['target']['companions']): string =>
  companions.map(({ ref }) => refText(ref)).join(', ');

/** Logged when a stage begins. */
const stageText = (rollout: Rollout): string | null => STAGE_TEXT[rollout.stage.name]?.(rollout) ?? null;
