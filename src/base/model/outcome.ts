import type { Finding } from '../findings/finding.ts';
import type { Ms } from '../util/units.ts';
import type { Forecast } from './forecast.ts';
import type { NotAnalysedCause } from './not-analysed.ts';
import type { Plan } from './plan.ts';
import type { PodDiagnostics } from './pod-diagnostics.ts';
import type { Reason } from './reason.ts';
import type { Rollout } from './rollout.ts';
import type { PlannedWholeRelease } from './whole-release.ts';

export type ReleaseStatus =
  | 'promoted'
  | 'passed'
  | 'unchanged'
  | 'planned'
  | 'paused'
  | 'accepted'
  | 'rolled-back'
  | 'aborted'
  | 'halted'
  | 'rejected';

/** Why the pods of an existing Deployment have a new version that had no canary, or failed it. */
export type NoCanaryCause = Extract<NotAnalysedCause, 'no-canary' | 'already-deployed' | 'already-failed'>;

/** How a run ended. The outputs, the exit code and the final report are derived from it. */
export type RunOutcome =
  /** The run was rejected before it changed anything. Findings that have a position (`at`) are configuration errors. */
  | {
      readonly kind: 'rejected';
      readonly reason: Reason;
      readonly findings: readonly Finding[];
      readonly subject: ReleaseSubject | null;
      readonly searchScope?: SearchScope;
    }
  | {
      readonly kind: 'unchanged';
      readonly reason: Reason;
      readonly subject: ReleaseSubject;
      /** Warnings about changes that the user may have intended, but that were not released. */
      readonly findings: readonly Finding[];
      readonly noCanaryCause?: NoCanaryCause;
    }
  /**
   * The outcome of `status`, `sweep` or `migrate`, or of a command sent to the job or controller that runs the rollout.
   * `failed` is true if `sweep` could not recover a rollout, or if an `abort` or `promote` sent to Flagger or Argo
   * Rollouts did not end the release that way.
   */
  | {
      readonly kind: 'accepted';
      readonly reason: Reason;
      readonly rollouts: readonly RolloutEntry[];
      readonly failed: boolean;
      readonly searchScope?: SearchScope;
    }
  | { readonly kind: 'planned'; readonly reason: Reason; readonly details: PlanDetails }
  | FirstRelease
  /**
   * This job's part of the rollout is over: it was promoted, rolled back, halted or left for a later job. `diagnostics`
   * has the pods' resource usage and logged errors for the report.
   */
  | { readonly kind: 'finished'; readonly rollout: Rollout; readonly diagnostics?: PodDiagnostics };

/**
 * The outcome of a release without a canary. The Deployment did not exist yet, the release does not change its pods, or
 * no canary could be placed.
 */
export interface FirstRelease {
  readonly kind: 'first-release';
  /**
   * The result of the release. With `rolled-back` or `aborted`, the new Deployment was deleted again. If `wholeRelease`
   * is set, they mean instead that the release stopped before it changed an existing object. `halted` needs manual
   * action, and the Deployment may or may not exist. With `passed`, nothing was written.
   */
  readonly status: 'planned' | 'promoted' | 'passed' | 'rolled-back' | 'aborted' | 'halted';
  readonly reason: Reason;
  readonly subject: ReleaseSubject;
  readonly rolloutId: string;
  /** When the release started and finished, or null if nothing was written. */
  readonly times: { readonly startedAt: Ms; readonly finishedAt: Ms } | null;
  readonly findings: readonly Finding[];
  /** With the status `planned`, the RBAC Role that the release needs, as YAML. */
  readonly role: string | null;
  /**
   * Set if a release with the `helm`, `apply` or `followers` input runs without a canary. It need not be the first
   * release.
   */
  readonly wholeRelease?: PlannedWholeRelease;
  readonly noCanaryCause?: NoCanaryCause;
  /** Set with `until: verdict`. */
  readonly isDeployedByOtherTool?: true;
}

/** A rollout in progress, as the `status` and `sweep` commands list it. */
export interface RolloutEntry {
  readonly namespace: string;
  readonly deployment: string;
  /**
   * The saved rollout. It is null if the state cannot be read, or if there is only a lock. `note` then explains why.
   */
  readonly rollout: Rollout | null;
  readonly lock: 'held' | 'free';
  /**
   * The URL of the workflow run that holds the lock. If the lock is free, this is normally the run that started the
   * rollout.
   */
  readonly runUrl: string | null;
  /**
   * A sentence that explains what `command: sweep` did with the rollout, or why it did nothing. With `command: status`,
   * it is set only if the state cannot be read, or with `isLockStale`.
   */
  readonly note: string | null;
  /** Set by `command: status` if the lock's holder has stopped renewing it. */
  readonly isLockStale?: true;
  /** Set by `command: sweep` if it took the lock and ran the rollout, so that the counts are up to date. */
  readonly isTakenOver?: true;
  /** True if the state cannot be read, or if `command: sweep` could not recover the rollout or found it halted. */
  readonly failed: boolean;
}

/** The place where a command looked. An outcome has it only if the command found nothing there. */
export interface SearchScope {
  readonly server: string;
  /** The namespace, or `*` for all. */
  readonly namespace: string;
  /** Empty if the command covered all Deployments. */
  readonly deployments: readonly string[];
}

export interface ReleaseSubject {
  readonly namespace: string | null;
  readonly deployment: string;
  readonly images: readonly string[];
}

/** The content of the report for `command: plan`. */
export interface PlanDetails {
  /** In a release of several Deployments, the plan of each one that changes. */
  readonly members?: readonly PlanDetails[];
  readonly plan: Plan;
  readonly findings: readonly Finding[];
  /** The shortest time that a successful rollout takes. */
  readonly minDurationMs: number;
  /**
   * The objects that the rollout would write, with the action and the affected fields. The other objects of a `helm`,
   * `apply` or `followers` release are in `plan.target.wholeRelease` instead.
   */
  readonly writtenObjects: readonly {
    readonly object: string;
    readonly action: 'create' | 'patch' | 'update' | 'delete';
    readonly writtenPaths: readonly string[];
  }[];
  readonly rbacRoleYaml: string;
  /** The Role and RoleBinding for the watchdog's ServiceAccount, as YAML. It is null if no watchdog is configured. */
  readonly watchdogRbacYaml: string | null;
  readonly peakResources: PeakResources | null;
  /**
   * The forecast of false alarms and detectable regressions, from stable's metrics before the rollout. It is null if no
   * metric uses the sequential test, with `route: selector`, and under Flagger or Argo Rollouts.
   */
  readonly forecast: Forecast | null;
}

/**
 * The peak number of pods, with their total CPU requests in cores and memory requests in bytes. `cpu` or `memory` is
 * null if the pods do not request that resource.
 */
export interface PeakResources {
  readonly podCount: number;
  readonly cpu: number | null;
  readonly memory: number | null;
}

/** The container states and up to 20 final log lines of a failed pod. The text is plain and untrusted. */
export interface PodNote {
  readonly pod: string;
  readonly state: string;
  readonly logLines: readonly string[];
}

/** How a job ended, with the states and last log lines of the pods that failed. */
export interface JobResult {
  readonly outcome: RunOutcome;
  readonly failedPods: readonly PodNote[];
}

/** Wraps the outcome of a job that has no failed pods to report. */
export const toJobResult = (outcome: RunOutcome): JobResult => ({ outcome, failedPods: [] });

/** True for the status, phase or event of a release whose new version was accepted. */
export const isPromotedOrPassed = (status: string): boolean => status === 'promoted' || status === 'passed';
