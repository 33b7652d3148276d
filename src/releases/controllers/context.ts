import { createApiTimeout } from '../../base/calls/retry.ts';
import type { ReleaseNote } from '../../base/model/controller-note.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { ControllerSnapshot, ExternalController } from '../../base/ports/external-controller.ts';
import type { Ms } from '../../base/util/units.ts';
import type { JobDependencies } from '../../core/rollout/run.ts';

/** The dependencies that a job needs to follow a release that Flagger or Argo Rollouts runs. */
export interface ControllerContext
  extends Pick<
    JobDependencies,
    | 'cluster'
    | 'provider'
    | 'workload'
    | 'presets'
    | 'clock'
    | 'cancelSignal'
    | 'log'
    | 'onMilestone'
    | 'onRolloutUpdate'
    | 'notifier'
    | 'readsLogs'
  > {
  readonly controllers: readonly ExternalController[];
  /** Hides secrets in the release's annotation, which later jobs print. */
  readonly hideSecrets: (note: ReleaseNote) => ReleaseNote;
  /** The workflow run that this job belongs to. */
  readonly run: RunInfo;
  /**
   * Called when this job starts or takes over a Flagger or Argo Rollouts release. From then on, the action's post step
   * has cleanup to do.
   */
  readonly onReleaseStarted: (namespace: string, note: ReleaseNote) => void;
  /**
   * Posts the report for a release that another job started, wherever that job would have posted it, such as on its
   * pull request. Returns false if any report failed.
   */
  readonly reportOtherRelease: (rollout: Rollout) => Promise<boolean>;
}

export interface ControllerPoll extends ControllerSnapshot {
  readonly controller: ExternalController;
  /** The time at which the controller's object and its related objects were last read in full. */
  readonly polledAt: Ms;
}

/** This job's current view of a release that Flagger or Argo Rollouts runs. */
export interface TrackedRelease {
  readonly snapshot: ControllerPoll;
  readonly note: ReleaseNote;
  readonly rollout: Rollout;
  /** The RBAC error that prevents this job from aborting the release. Unset if no abort was denied. */
  readonly abortDeniedMessage?: string;
}

/**
 * Creates a timeout signal that also aborts when the run is cancelled. Calls made after the cancellation get only the
 * timeout, so that cleanup can still run.
 */
export const createJobTimeout = ({ cancelSignal }: Pick<ControllerContext, 'cancelSignal'>): AbortSignal =>
  cancelSignal.aborted ? createApiTimeout() : AbortSignal.any([cancelSignal, createApiTimeout()]);

export const sleepUnlessCancelled = (input: ControllerContext, ms: Ms): Promise<void> =>
  input.clock.sleepUntil(input.clock.now() + ms, createJobTimeout(input)).catch(() => undefined);

export const logForController = (
  { log, clock }: ControllerContext,
  text: string,
  level: 'info' | 'warning' = 'info',
): void => log({ at: clock.now(), group: 'Follow', level, text });
