import { finish, type Release, release } from '../commands/release.ts';
import { type Control, status, steer } from '../commands/steer.ts';
import { sweep } from '../commands/sweep.ts';
import { NO_METRICS } from '../config/release/followed.ts';
import type { Settings } from '../config/settings.ts';
import { finishFollowed, orSteered } from '../external/commands.ts';
import type { Following } from '../external/context.ts';
import { CONTROLLERS } from '../external/controllers/index.ts';
import { withFollowed } from '../external/overview.ts';
import { orFollowed } from '../external/release.ts';
import { releaseNotesCodec } from '../external/release-note.ts';
import { runOf } from '../github/context.ts';
import type { Reporter } from '../ports/reporter.ts';
import { misconfigured } from '../rollout/model/rejection.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import { fanOut } from '../rollout/reconciler/reporting.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { reportingOf } from './compose.ts';
import { configureAs } from './configure.ts';
import { type SavedState, saveRun } from './runner/state.ts';
import type { Process } from './start.ts';

/** In the place of a lock's holder: what is followed has no lock. */
const FOLLOWS = 'follows';

/** By reporters of its own: those of the job drop a snapshot for a newer one, and nobody waits for them. */
const tell = async (run: Process, settings: Settings, asked: Spec | ControlSpec, told: Told): Promise<boolean> => {
  const troubles: string[] = [];
  const warning = (text: string): void => {
    troubles.push(text);
    run.log.warning(text);
  };
  // Receivers are told by the job's own shell, and a warning about their variables is no trouble of GitHub.
  const environment = { ...run.environment, OTEL_SDK_DISABLED: 'true' };
  const shell = reportingOf({ ...run, environment, log: { ...run.log, warning } }, settings, asked);
  shell.clusterMark.connected(told.cluster);
  shell.fleet.connected(told.cluster);
  const reports = fanOut(
    [...shell.reporters.all, shell.fleet.records]
      .filter(({ name }) => name !== 'summary')
      .map((one) => ({ ...one, conclude: () => shown(one, told.rollout) })),
    warning,
  );
  await reports.conclude({ kind: 'finished', rollout: told.rollout }, [], []);
  return troubles.length === 0;
};

type Told = Pick<Following, 'cluster'> & { readonly rollout: Rollout };

const shown = (reporter: Reporter, rollout: Rollout): Promise<void> =>
  rollout.finishedAt === null ? reporter.report(rollout, []) : reporter.conclude({ kind: 'finished', rollout }, [], []);

const followingOf = (
  run: Process,
  settings: Settings,
  { spec, cluster }: Pick<Release | Control, 'spec' | 'cluster'>,
): Pick<Following, 'engines' | 'notes' | 'run' | 'began' | 'tell'> => ({
  engines: CONTROLLERS,
  notes: releaseNotesCodec,
  run: runOf(run.context),
  began: (namespace, { deployment, id }) =>
    saveRun({ target: { namespace, deployment }, rolloutId: id, holder: FOLLOWS, finished: false }),
  tell: (rollout) => tell(run, settings, spec, { cluster, rollout }),
});

/** A release of our own, or that of the engine that has the workload. */
export const releaseOrFollow = async (run: Process, settings: Settings, input: Release): Promise<Released> => {
  const { followed, metrics } = input.spec;
  const own = followed === undefined ? await release(input) : released(misconfigured(followed.otherwise));
  const ended = await orFollowed({ ...followingOf(run, settings, input), ...input }, own, () => {
    const read = configureAs(run, 'followed');
    return 'spec' in read ? read.spec : null;
  });
  if (ended === own && metrics.length === 0) run.log.warning(NO_METRICS);
  return ended;
};

/** A command on open rollouts: our own first, then those of engines. */
export const control = async (run: Process, settings: Settings, input: Control): Promise<Released> => {
  const { command, engine } = input.spec;
  const read = configureAs(run, 'followed');
  const following = {
    ...followingOf(run, settings, input),
    ...input,
    spec: 'control' in read ? read.control : input.spec,
  };
  if (command === 'status' || command === 'sweep') {
    const own = await (command === 'status' ? status(input) : sweep(input));
    return engine === 'none' ? own : withFollowed(following, own);
  }
  const own = await steer(input, command, runOf(run.context));
  return engine === 'none' ? own : orSteered(following, own, command);
};

/** What the post step finishes with. */
export const finisherOf = (
  run: Process,
  settings: Settings,
  spec: Spec | ControlSpec,
  saved: SavedState,
): typeof finish =>
  saved.holder === FOLLOWS
    ? (input, giveUpAt) =>
        finishFollowed({ ...followingOf(run, settings, { ...input, spec }), ...input }, saved, giveUpAt)
    : finish;
