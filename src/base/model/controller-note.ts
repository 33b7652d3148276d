import { ANNOTATION_PREFIX } from '../kube/fencing-tokens.ts';
import { toCanonicalJson } from '../util/shape.ts';
import type { Ms } from '../util/units.ts';
import type { ReleaseCommands } from './controller.ts';
import type { ContainerImage, Plan } from './plan.ts';
import type { StepRecord } from './rollout.ts';

/**
 * A pod template annotation that identifies a release. Flagger and Argo Rollouts copy it to the objects that they
 * create, so it shows which release their status refers to.
 */
export const REVISION_ANNOTATION = `${ANNOTATION_PREFIX}revision`;
/**
 * The annotation on a Flagger Canary or Argo Rollout in which the action keeps its own record of the release
 * (`ReleaseNote`).
 */
export const RELEASE_NOTE_ANNOTATION = `${ANNOTATION_PREFIX}release`;

/** The version that Flagger or Argo Rollouts is releasing, while this action watches. */
export interface ControllerRevision {
  readonly images: readonly ContainerImage[];
  /**
   * The value of the revision annotation. It is null if the pod template has none, or if a GitOps tool writes the
   * template. The images alone then identify the revision.
   */
  readonly annotationValue: string | null;
  /**
   * Values from the status of the Flagger Canary or Argo Rollout when the action began to follow the release. The keys
   * depend on the controller.
   */
  readonly initialStatus: Readonly<Record<string, string>>;
  /**
   * True if the new pod template was already applied when the action first read the Flagger or Argo Rollouts status
   * (`initialStatus`). That status may then describe this revision instead of the previous one.
   */
  readonly wasAlreadyApplied: boolean;
}

/**
 * The action's own record of a release that Flagger or Argo Rollouts runs: which workflow run owns it, and which
 * commands it received. The controller needs none of this to continue.
 */
export interface ReleaseNote
  extends ReleaseCommands,
    Pick<
      Plan,
      'run' | 'fromImages' | 'metrics' | 'analysis' | 'timings' | 'policy' | 'directScrape' | 'configChanges'
    > {
  readonly id: string;
  /** The workload's name as the user wrote it. */
  readonly deployment: string;
  readonly revision: ControllerRevision;
  readonly startedAt: Ms;
  /**
   * When the last workflow job that watched the release ended. Null while a job is watching, or if that job was lost.
   */
  readonly lastWatchedAt: Ms | null;
  /**
   * The steps that had been observed when the last workflow job stopped watching the release, or when `command: sweep`
   * last reported it.
   */
  readonly steps: readonly StepRecord[];
  /**
   * A fingerprint of the release's phase, step and other status, as last reported to the pull request. `command: sweep`
   * reports again only if the fingerprint has changed.
   */
  readonly reportedFingerprint: string;
  /** The number of `command: sweep` runs that failed to report the end of the release to GitHub. */
  readonly failedReports: number;
  /**
   * The state that each notification target needs in the next workflow job, in the same form as
   * `Rollout.record.notifierState`.
   */
  readonly notifierState?: Readonly<Record<string, string>>;
}

export const isNoteForRevision = (
  { revision }: ReleaseNote,
  other: Pick<ControllerRevision, 'images' | 'annotationValue'>,
): boolean =>
  revision.annotationValue === other.annotationValue &&
  toCanonicalJson(revision.images) === toCanonicalJson(other.images);

export const pickNotifierState = (
  note: Pick<ReleaseNote, 'notifierState'> | null,
): Pick<ReleaseNote, 'notifierState'> =>
  note?.notifierState === undefined ? {} : { notifierState: note.notifierState };

const MAX_RECORDED_COMMANDS = 50;

/**
 * Adds the commands that other workflow jobs have recorded to this job's record of the release. If a command is
 * recorded as both accepted and rejected, the rejection wins, because it is the later information.
 */
export const withMergedCommands = (
  note: ReleaseNote,
  { commands: others, abortReason }: ReleaseCommands,
): ReleaseNote => {
  const commands = [...note.commands, ...others];
  const byId = new Map(
    [...commands, ...commands.filter(({ rejection }) => rejection !== null)].map((command) => [command.id, command]),
  );
  return {
    ...note,
    commands: [...byId.values()].sort((a, b) => a.at - b.at).slice(-MAX_RECORDED_COMMANDS),
    abortReason: note.abortReason ?? abortReason,
  };
};
