import type { ControllerSnapshot, ExternalController } from '../ports/external-controller.ts';
import type { Note } from '../rollout/model/external-note.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import type { Ms } from '../util/units.ts';

/** What a job needs to follow releases that a controller carries out. */
export interface Following
  extends Pick<
    Dependencies,
    | 'cluster'
    | 'source'
    | 'workload'
    | 'presets'
    | 'clock'
    | 'cancelled'
    | 'log'
    | 'progress'
    | 'watch'
    | 'notifier'
    | 'readsLogs'
  > {
  readonly controllers: readonly ExternalController[];
  /** This job's own. */
  readonly run: Run;
  /** From here on a post step has something to do. */
  readonly began: (namespace: string, note: Note) => void;
  /** Reports on a release that another job began, where that one would have. false: not all of it arrived. */
  readonly reportOther: (rollout: Rollout) => Promise<boolean>;
}

export interface PollResult extends ControllerSnapshot {
  readonly controller: ExternalController;
  /** When all of it was read. */
  readonly at: Ms;
}

/** One release, as far as this job knows it. */
export interface Track {
  readonly snapshot: PollResult;
  readonly note: Note;
  readonly rollout: Rollout;
  /** Why this job will never get its abort through. */
  readonly denied?: string;
}

const CALL_MS: Ms = 15_000;

export const deadline = (): AbortSignal => AbortSignal.timeout(CALL_MS);

/** A cancel ends what is under way when it comes, and nothing that it asks for. */
export const untilCancel = ({ cancelled }: Pick<Following, 'cancelled'>): AbortSignal =>
  cancelled.aborted ? deadline() : AbortSignal.any([cancelled, deadline()]);

export const rest = (input: Following, ms: Ms): Promise<void> =>
  input.clock.sleepUntil(input.clock.now() + ms, untilCancel(input)).catch(() => undefined);

export const say = ({ log, clock }: Following, text: string, level: 'info' | 'warning' = 'info'): void =>
  log({ at: clock.now(), group: 'Follow', level, text });
