import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import { canonical } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';
import type { Wishes } from './external.ts';
import type { ContainerImage, Plan } from './plan.ts';
import type { StepRecord } from './rollout.ts';

/** In the pod template: engines copy it to what they make of it, which tells whose a status is. */
export const REVISION = `${MARK_PREFIX}revision`;
/** On the engine's object. */
export const NOTE = `${MARK_PREFIX}release`;

/** The version that is followed. */
export interface Revision {
  readonly images: readonly ContainerImage[];
  /** The value of `REVISION`; null: it has none, and its images tell it. */
  readonly mark: string | null;
  /** Of the engine's status when following began, in the engine's own form. */
  readonly baseline: Readonly<Record<string, string>>;
  /** The template was there before the baseline was read: that may speak of it already. */
  readonly wasThere: boolean;
}

/** What the engine does not know of a release: whose it is, and what was asked of it. The engine needs none of it to go on. */
export interface Note
  extends Wishes,
    Pick<Plan, 'run' | 'fromImages' | 'metrics' | 'judgement' | 'timings' | 'conduct' | 'ahead'> {
  readonly id: string;
  /** As the user named it. */
  readonly deployment: string;
  readonly revision: Revision;
  readonly startedAt: Ms;
  /** When the last job that followed it ended; null: one follows it, or was lost. */
  readonly leftAt: Ms | null;
  /** As far as they were seen when it was left. */
  readonly steps: readonly StepRecord[];
  /** What a sweep last reported to the pull request, in the form of `turnOf`. */
  readonly told: string;
  /** Sweeps that could not bring its end to GitHub. */
  readonly tries: number;
  /** As those of a rollout. */
  readonly memos?: Readonly<Record<string, string>>;
}

export const isSameRelease = ({ revision: one }: Note, other: Pick<Revision, 'images' | 'mark'>): boolean =>
  one.mark === other.mark && canonical(one.images) === canonical(other.images);

export const memosOf = (note: Note | null): Pick<Note, 'memos'> =>
  note?.memos === undefined ? {} : { memos: note.memos };

const MOST_ASKED = 50;

/** With what other jobs have asked meanwhile. That a command was refused is learnt later than that it was given. */
export const withWishes = (note: Note, { asked, stop }: Wishes): Note => {
  const all = [...note.asked, ...asked];
  const byId = new Map([...all, ...all.filter(({ refused }) => refused !== null)].map((one) => [one.id, one]));
  return { ...note, asked: [...byId.values()].sort((a, b) => a.at - b.at).slice(-MOST_ASKED), stop: note.stop ?? stop };
};
