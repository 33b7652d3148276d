import { computeShortHash } from '../../base/kube/fencing-tokens.ts';
import type { RunContext } from './context.ts';

/**
 * A hidden line in a pull request comment that identifies the cluster and the run that wrote it. Without this line, two
 * clusters without a `cluster-name` would overwrite each other's comment about the same Deployment. The line holds only
 * hashes, and is untrusted when it is read back.
 */
export interface CommentSignature {
  /**
   * The hash that identifies the cluster. Null if the cluster is unknown, in which case the run writes no signature.
   */
  readonly cluster: string | null;
  readonly commit: string;
  /** A hash of the workflow and the event that triggered it. */
  readonly workflowHash: string;
}

export const createCommentSignature = (
  cluster: string | null,
  { sha, workflowUrl, event }: RunContext,
): CommentSignature => ({
  cluster,
  commit: computeShortHash(sha ?? ''),
  workflowHash: computeShortHash(`${workflowUrl ?? ''} ${event}`),
});

export const formatCommentSignatureLines = ({ cluster, commit, workflowHash }: CommentSignature): readonly string[] =>
  cluster === null ? [] : [`<!-- canary-rollout-by:${cluster}/${commit}/${workflowHash} -->`];

const SIGNATURE_LINE_PATTERN = /^<!-- canary-rollout-by:([0-9a-f]{10})\/([0-9a-f]{10})\/([0-9a-f]{10}) -->$/;

/** Parses the signature on a comment's second line. Returns null for an unsigned comment. */
export const parseCommentSignature = (body: string): CommentSignature | null => {
  const [, cluster, commit, workflowHash] = SIGNATURE_LINE_PATTERN.exec(body.split(/\r?\n/, 2)[1] ?? '') ?? [];
  return cluster === undefined || commit === undefined || workflowHash === undefined
    ? null
    : { cluster, commit, workflowHash };
};

interface SignedComment {
  readonly signature: CommentSignature | null;
}

/**
 * True if the same workflow wrote the pull request comment for another commit, which makes the comment obsolete. The
 * cluster hashes are not compared, because a cluster that is recreated for each run gets a new hash each time.
 */
const isCommentAboutEarlierCommit = (otherSignature: CommentSignature, ownSignature: CommentSignature): boolean =>
  otherSignature.workflowHash === ownSignature.workflowHash && otherSignature.commit !== ownSignature.commit;

/**
 * Selects the pull request comment that this run may edit, or returns null if the run must create one. A run that
 * cannot identify its cluster does not edit another run's comment about the same commit.
 *
 * `currentComment` is the comment that this run last wrote, in its latest state. If another cluster has overwritten it,
 * comments about earlier commits are not reused, because the overwritten comment may look like one.
 */
export const selectCommentToEdit = <Comment extends SignedComment>(
  comments: readonly Comment[],
  ownSignature: CommentSignature,
  currentComment: Comment | null,
): Comment | null => {
  if (
    currentComment !== null &&
    (currentComment.signature === null || currentComment.signature.cluster === ownSignature.cluster)
  )
    return currentComment;
  if (ownSignature.cluster === null)
    return comments.find(({ signature }) => signature?.commit !== ownSignature.commit) ?? null;
  return (
    comments.find(({ signature }) => signature?.cluster === ownSignature.cluster) ??
    comments.find(({ signature }) => signature === null) ??
    comments.find(
      ({ signature }) =>
        currentComment === null && signature !== null && isCommentAboutEarlierCommit(signature, ownSignature),
    ) ??
    null
  );
};

/**
 * Finds a pull request comment that another cluster wrote about the same Deployment, ignoring obsolete ones about
 * earlier commits. Returns null if there is none, or if this cluster cannot be identified.
 */
export const findOtherClusterComment = <Comment extends SignedComment>(
  comments: readonly Comment[],
  ownSignature: CommentSignature,
): Comment | null => {
  if (ownSignature.cluster === null) return null;
  const isFromOtherCluster = ({ signature }: Comment): boolean =>
    signature !== null &&
    signature.cluster !== ownSignature.cluster &&
    !isCommentAboutEarlierCommit(signature, ownSignature);
  return comments.find(isFromOtherCluster) ?? null;
};
