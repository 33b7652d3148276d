import { shortHash } from '../kube/objects/fencing-tokens.ts';
import type { RunContext } from './context.ts';

/**
 * Who wrote a comment, as a hidden line of it: the same Deployment in two clusters has the same marker, and the verdict of
 * one must not cover that of the other. Hashes only; anybody may have written what is read back.
 */
export interface Signature {
  /** null: not known. Such a run signs nothing. */
  readonly cluster: string | null;
  readonly commit: string;
  /** The workflow and its event. */
  readonly flow: string;
}

export const signatureOf = (cluster: string | null, { sha, workflowUrl, event }: RunContext): Signature => ({
  cluster,
  commit: shortHash(sha ?? ''),
  flow: shortHash(`${workflowUrl ?? ''} ${event}`),
});

export const signatureLines = ({ cluster, commit, flow }: Signature): readonly string[] =>
  cluster === null ? [] : [`<!-- canary-rollout-by:${cluster}/${commit}/${flow} -->`];

const LINE = /^<!-- canary-rollout-by:([0-9a-f]{10})\/([0-9a-f]{10})\/([0-9a-f]{10}) -->$/;

/** Of the comment's second line; null: it has none, as those of earlier versions. */
export const signatureIn = (body: string): Signature | null => {
  const [, cluster, commit, flow] = LINE.exec(body.split(/\r?\n/, 2)[1] ?? '') ?? [];
  return cluster === undefined || commit === undefined || flow === undefined ? null : { cluster, commit, flow };
};

interface Signed {
  readonly signature: Signature | null;
}

/** A cluster that is made anew for each run is another one each time: what it said of an earlier commit is over. */
const isOver = (theirs: Signature, mine: Signature): boolean =>
  theirs.flow === mine.flow && theirs.commit !== mine.commit;

/**
 * The comment that a run may write on; null: it needs one of its own. A run that does not know its cluster keeps off what
 * was said of the same commit. `kept`: the one that it wrote on, as it is now. Who finds another cluster on that takes none
 * that is over: it may be the one that is over.
 */
export const ownAmong = <Comment extends Signed>(
  comments: readonly Comment[],
  mine: Signature,
  kept: Comment | null,
): Comment | null => {
  if (kept !== null && (kept.signature === null || kept.signature.cluster === mine.cluster)) return kept;
  if (mine.cluster === null) return comments.find(({ signature }) => signature?.commit !== mine.commit) ?? null;
  return (
    comments.find(({ signature }) => signature?.cluster === mine.cluster) ??
    comments.find(({ signature }) => signature === null) ??
    comments.find(({ signature }) => kept === null && signature !== null && isOver(signature, mine)) ??
    null
  );
};

/** A comment with which another cluster reports on the same Deployment, as far as can be told; null: there is none. */
export const othersAmong = <Comment extends Signed>(comments: readonly Comment[], mine: Signature): Comment | null =>
  mine.cluster === null
    ? null
    : (comments.find(
        ({ signature }) => signature !== null && signature.cluster !== mine.cluster && !isOver(signature, mine),
      ) ?? null);
