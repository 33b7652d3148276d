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
import type { Following, PollResult, Track } from './context.ts';
import { carries, imagesIn, markIn } from './controllers/shared.ts';
import { foldStatus } from './machine/fold.ts';
import { holderIn, observationOf, ownerIn } from './observe.ts';
import * as notes from './release-note.ts';

/** Whatever the template has now. */
export const revisionIn = (snapshot: PollResult): Revision => ({
  images: imagesIn(holderIn(snapshot)),
  mark: markIn(holderIn(snapshot)),
  baseline: snapshot.controller.baseline(snapshot),
  wasThere: true,
});

const MINUTE: Ms = 60_000;

/** For a release that this action did not start, and therefore does not analyse. */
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

/** Of the release that the controller has, whoever began it. */
export const bareNote = (snapshot: PollResult, deployment: string): Note => ({
  ...UNASKED,
  id: snapshot.ref.name,
  deployment,
  run: NOBODY,
  revision: revisionIn(snapshot),
  fromImages: imagesIn(ownerIn(snapshot, 'stable')),
  startedAt: snapshot.at,
  leftAt: null,
  steps: [],
  asked: [],
  stop: null,
  told: '',
  tries: 0,
});

/** The steps are read anew each time: they are the controller's, and may be edited. */
export const planOf = (snapshot: PollResult, note: Note): Plan => {
  const { run, fromImages, metrics, judgement, timings, conduct, deployment } = note;
  const { controller, ref } = snapshot;
  return {
    engine: { title: controller.title, object: ref },
    target: {
      ...{ rolloutId: note.id, namespace: ref.namespace, deployment, canaryDeployment: deployment },
      ...{ service: null, canaryService: null, router: controller.title, routes: [ref], images: note.revision.images },
      ...{ relabel: {}, template: null, companions: [], autoscaler: null, pair: null, annotations: {} },
    },
    abilities: {
      ...{ unit: 'requests', granularity: 1, rung: 'V0', settleMs: 0, zeroWeightEntry: true, allTraffic: true },
      ...{ header: false, cookie: false, mirror: false },
    },
    steps: controller.steps(snapshot).map((step) => ({ ...step, asked: step.weight, canaryReplicas: 1 })),
    ...{ run, fromImages, metrics, judgement, timings, conduct },
    ...{ stableReplicas: 1, stableTemplate: '', uids: {}, original: null, watchdog: null, beside: [] },
    ...(note.ahead && { ahead: note.ahead }),
    promoteAt: 'all-traffic',
  };
};

export const statusIn = ({ rollout }: Track): ControllerStatus => rollout.followed?.standing ?? UNNOTICED;

/** What carries a command out, or why it cannot be. */
export const requestsFor = (
  { snapshot, note }: Pick<Track, 'snapshot' | 'note'>,
  standing: ControllerStatus,
  name: CommandName,
): Result<readonly Request[], string> => {
  if (isOver(standing)) return problem('the release has ended');
  if (name !== 'abort' && (note.stop !== null || standing.phase === 'returning'))
    return problem('the release is already rolling back');
  if (name === 'pause' && standing.wait === 'paused') return problem('the release is already paused');
  // It would hit the revision before.
  if (standing.phase === 'unnoticed' && !(name === 'resume' && standing.wait === 'paused'))
    return problem(`${snapshot.controller.title} has not started the release yet. Try again when it has`);
  return snapshot.controller.steer(snapshot, name);
};

/**
 * `helm upgrade --force` and `kubectl replace` drop the revision annotation and keep the image. Its images then identify
 * the release, unless they are the ones that stable had before.
 */
const statusOfRelease = (snapshot: PollResult, { revision, fromImages }: Note): ControllerStatus => {
  const read = snapshot.controller.read(snapshot, revision);
  const byImages = { ...revision, mark: null, wasThere: true };
  const isUnmarked = [holderIn(snapshot), ownerIn(snapshot, 'stable')].some(
    (one) => markIn(one) === null && carries(one, byImages),
  );
  const hasNewImage = revision.images.some(
    ({ container, image }) => !fromImages.some((old) => old.container === container && isSameImage(old.image, image)),
  );
  return read.phase === 'superseded' && isUnmarked && hasNewImage ? snapshot.controller.read(snapshot, byImages) : read;
};

/** After the steps, those that ran are the plan: Flagger's status shows its default iterations only while they run. */
const withStepsRun = (plan: Plan, { steps }: Rollout, standing: ControllerStatus): Plan => {
  const isPast = isOver(standing) || standing.phase === 'promoting' || standing.phase === 'stuck';
  if (!isPast || steps.every(({ weight }, index) => weight === plan.steps[index]?.weight)) return plan;
  const ran = steps.map(({ weight, intervalMs }) => ({ weight, intervalMs, asked: weight }));
  return { ...plan, steps: ran.map((step) => ({ ...step, approval: false, canaryReplicas: 1 })) };
};

/** With what a poll shows, and what other jobs have noted. */
export const advanced = ({ clock }: Following, before: Track, snapshot: PollResult = before.snapshot): Track => {
  const found = notes.read(snapshot.object);
  const isOurs = found !== null && isSameRelease(found, before.note.revision);
  const note = isOurs ? withWishes(before.note, found) : before.note;
  const observation = observationOf(snapshot);
  const read = statusOfRelease(snapshot, note);
  const trouble = read.phase === 'unnoticed' || isOver(read) ? null : observation.canary?.problem;
  const standing = { ...read, wait: isOver(read) ? null : read.wait, doing: trouble ?? read.doing };
  const commands = ROLLOUT_COMMANDS.filter((name) => requestsFor({ snapshot, note }, standing, name).ok);
  const metrics = foldLives(before.rollout.metrics, observation);
  // Before and after the steps the controller's canary may be another version.
  const polled = before.rollout.phase === 'progressing' ? withObservation(before.rollout, observation) : before.rollout;
  const seen = { ...polled, plan: withStepsRun(planOf(snapshot, note), polled, standing), observation, metrics };
  return { snapshot, note, rollout: foldStatus(seen, { standing, commands }, note, clock.now()) };
};

/** As it was left, before anything is concluded from the poll. */
export const trackOf = ({ clock }: Following, snapshot: PollResult, note: Note): Track => {
  const { steps, startedAt, leftAt } = note;
  const now = clock.now();
  const rollout = {
    ...startRollout(planOf(snapshot, note), startedAt),
    steps,
    ...memosOf(note),
    step: steps.length - 1,
    stage: newStage('bake', now, now),
    lookedAt: leftAt ?? startedAt,
    unwatched: leftAt === null ? [] : [{ from: leftAt, to: now }],
  };
  return { snapshot, note, rollout };
};

export const warned = (track: Track, ...texts: readonly string[]): Track => ({
  ...track,
  rollout: { ...track.rollout, warnings: [...new Set([...track.rollout.warnings, ...texts])] },
});
