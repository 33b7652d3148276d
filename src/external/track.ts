import { MIN_FAILURES, ODDS } from '../analysis/verdict.ts';
import { isSameImage } from '../kube/objects/image-name.ts';
import type { Request } from '../kube/objects/objects.ts';
import { foldLives } from '../rollout/machine/metrics.ts';
import { withObservation } from '../rollout/machine/pods.ts';
import { newStage } from '../rollout/machine/stage.ts';
import { startRollout } from '../rollout/machine/start.ts';
import { type CommandName, ROLLOUT_COMMANDS } from '../rollout/model/command.ts';
import { type ControllerStatus, isOver, UNNOTICED } from '../rollout/model/external.ts';
import { isSameRelease, memosOf, type Note, type Revision, withWishes } from '../rollout/model/external-note.ts';
import type { Plan, Run } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { type Ms, problem, type Result } from '../util/units.ts';
import { observationOf, ownerIn } from './arms.ts';
import type { Following, PollResult, Track } from './context.ts';
import { carries, imagesIn, markIn } from './controllers/shared.ts';
import { foldStatus } from './machine/fold.ts';
import { holderIn } from './observe.ts';
import * as notes from './release-note.ts';

/** Whatever the template has now. */
export const revisionIn = (look: PollResult): Revision => ({
  images: imagesIn(holderIn(look)),
  mark: markIn(holderIn(look)),
  baseline: look.engine.baseline(look),
  wasThere: true,
});

const MINUTE: Ms = 60_000;

/** For a release that no job of ours began: nothing of ours judges it. */
const UNASKED: Pick<Note, 'metrics' | 'judgement' | 'timings' | 'conduct'> = {
  metrics: [],
  judgement: {
    ...{ ...ODDS.balanced, minFailures: MIN_FAILURES, minRequests: 0 },
    ...{ requireEvidence: null, ignoreFirstMs: 0, mode: 'decide', metrics: {} },
  },
  timings: {
    ...{ timeoutMs: 60 * MINUTE, readyMs: 5 * MINUTE, noDataMs: 5 * MINUTE, drainMs: 0, settleMs: 0, standMs: 0 },
    ...{ verifyMs: MINUTE, observeMs: MINUTE, counterMs: MINUTE, sampleMs: MINUTE, minWindowMs: MINUTE, returnMs: 0 },
  },
  conduct: { until: null, holdMs: 0, onCancel: 'keep', approval: { approvers: [], selfApproval: true, timeoutMs: 0 } },
};

const NOBODY: Run = { id: '', url: null, commit: null, repository: null, actor: null, pullRequest: null };

/** Of the release that the engine has, whoever began it. */
export const bareNote = (look: PollResult, deployment: string): Note => ({
  ...UNASKED,
  id: look.ref.name,
  deployment,
  run: NOBODY,
  revision: revisionIn(look),
  fromImages: imagesIn(ownerIn(look, 'stable')),
  startedAt: look.at,
  leftAt: null,
  steps: [],
  asked: [],
  stop: null,
  told: '',
  tries: 0,
});

/** The steps are read anew each time: they are the engine's, and may be edited. */
export const planOf = (look: PollResult, note: Note): Plan => {
  const { run, fromImages, metrics, judgement, timings, conduct, deployment } = note;
  const { engine, ref } = look;
  return {
    engine: { title: engine.title, object: ref },
    target: {
      ...{ rolloutId: note.id, namespace: ref.namespace, deployment, canaryDeployment: deployment },
      ...{ service: null, canaryService: null, router: engine.title, routes: [ref], images: note.revision.images },
      ...{ relabel: {}, template: null, companions: [], autoscaler: null, pair: null, annotations: {} },
    },
    abilities: {
      ...{ unit: 'requests', granularity: 1, rung: 'V0', settleMs: 0, zeroWeightEntry: true, allTraffic: true },
      ...{ header: false, cookie: false, mirror: false },
    },
    steps: engine.steps(look).map((step) => ({ ...step, asked: step.weight, canaryReplicas: 1 })),
    ...{ run, fromImages, metrics, judgement, timings, conduct },
    ...{ stableReplicas: 1, stableTemplate: '', uids: {}, original: null, watchdog: null, beside: [] },
    ...(note.ahead && { ahead: note.ahead }),
    promoteAt: 'all-traffic',
  };
};

export const statusIn = ({ rollout }: Track): ControllerStatus => rollout.followed?.standing ?? UNNOTICED;

/** What carries a command out, or why it cannot be. */
export const requestsFor = (
  { look, note }: Pick<Track, 'look' | 'note'>,
  standing: ControllerStatus,
  name: CommandName,
): Result<readonly Request[], string> => {
  if (isOver(standing)) return problem('the release has ended');
  if (name !== 'abort' && (note.stop !== null || standing.phase === 'returning'))
    return problem('it is being rolled back');
  if (name === 'pause' && standing.wait === 'paused') return problem('it is paused already');
  // It would hit the revision before.
  if (standing.phase === 'unnoticed' && !(name === 'resume' && standing.wait === 'paused'))
    return problem(`${look.engine.title} has not taken the release up yet; ask again when it has`);
  return look.engine.steer(look, name);
};

/**
 * `helm upgrade --force` and `kubectl replace` drop the revision annotation and keep the image. Its images then identify
 * the release, unless they are the ones that stable had before.
 */
const statusOfRelease = (look: PollResult, { revision, fromImages }: Note): ControllerStatus => {
  const read = look.engine.read(look, revision);
  const byImages = { ...revision, mark: null, wasThere: true };
  const isUnmarked = [holderIn(look), ownerIn(look, 'stable')].some(
    (one) => markIn(one) === null && carries(one, byImages),
  );
  const hasNewImage = revision.images.some(
    ({ container, image }) => !fromImages.some((old) => old.container === container && isSameImage(old.image, image)),
  );
  return read.phase === 'superseded' && isUnmarked && hasNewImage ? look.engine.read(look, byImages) : read;
};

/** After the steps, those that ran are the plan: Flagger's status shows its default iterations only while they run. */
const withStepsRun = (plan: Plan, { steps }: Rollout, standing: ControllerStatus): Plan => {
  const isPast = isOver(standing) || standing.phase === 'promoting' || standing.phase === 'stuck';
  if (!isPast || steps.every(({ weight }, index) => weight === plan.steps[index]?.weight)) return plan;
  const ran = steps.map(({ weight, intervalMs }) => ({ weight, intervalMs, asked: weight }));
  return { ...plan, steps: ran.map((step) => ({ ...step, approval: false, canaryReplicas: 1 })) };
};

/** With what a look shows, and what other jobs have noted. */
export const advanced = ({ clock }: Following, before: Track, look: PollResult = before.look): Track => {
  const found = notes.read(look.object);
  const isOurs = found !== null && isSameRelease(found, before.note.revision);
  const note = isOurs ? withWishes(before.note, found) : before.note;
  const observation = observationOf(look);
  const read = statusOfRelease(look, note);
  const trouble = read.phase === 'unnoticed' || isOver(read) ? null : observation.canary?.problem;
  const standing = { ...read, wait: isOver(read) ? null : read.wait, doing: trouble ?? read.doing };
  const commands = ROLLOUT_COMMANDS.filter((name) => requestsFor({ look, note }, standing, name).ok);
  const metrics = foldLives(before.rollout.metrics, observation);
  // Before and after the steps the engine's canary may be another version.
  const looked = before.rollout.phase === 'progressing' ? withObservation(before.rollout, observation) : before.rollout;
  const seen = { ...looked, plan: withStepsRun(planOf(look, note), looked, standing), observation, metrics };
  return { look, note, rollout: foldStatus(seen, { standing, commands }, note, clock.now()) };
};

/** As it was left, before anything is concluded from the look. */
export const trackOf = ({ clock }: Following, look: PollResult, note: Note): Track => {
  const { steps, startedAt, leftAt } = note;
  const now = clock.now();
  const rollout = {
    ...startRollout(planOf(look, note), startedAt),
    steps,
    ...memosOf(note),
    step: steps.length - 1,
    stage: newStage('bake', now, now),
    lookedAt: leftAt ?? startedAt,
    unwatched: leftAt === null ? [] : [{ from: leftAt, to: now }],
  };
  return { look, note, rollout };
};

export const warned = (track: Track, ...texts: readonly string[]): Track => ({
  ...track,
  rollout: { ...track.rollout, warnings: [...new Set([...track.rollout.warnings, ...texts])] },
});
