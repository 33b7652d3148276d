import { createHash } from 'node:crypto';
import type { KubeObject } from './objects.ts';

/**
 * The two ownership markers (fencing tokens) that a rollout writes on the objects it changes. Patches test them, so
 * that an outdated run cannot write. Their keys end in a hash of namespace/deployment, so that two rollouts can share a
 * route.
 *
 * The markers are annotations, except on a Deployment, where they are labels. A Deployment's annotations are copied to
 * its ReplicaSets, and `kubectl rollout undo` would later restore stale markers from there.
 */
export interface FencingGuard {
  /**
   * The marker that identifies the run that holds the rollout's lock. Patches that advance the rollout test it, so they
   * fail once another run has taken over.
   */
  readonly holder: FencingToken;
  /**
   * The marker that a rollback patch tests. Its value is the rollout's id, which stays the same when another run takes
   * over.
   */
  readonly rollbackToken: FencingToken;
}

export interface FencingToken {
  readonly key: string;
  readonly value: string;
}

export const ANNOTATION_PREFIX = 'canary-rollout.github.io/';

const HOLDER_KEY_PREFIX = `${ANNOTATION_PREFIX}holder-`;

export const computeShortHash = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 10);

export const createFencingGuard = (
  namespace: string,
  deployment: string,
  holderToken: string,
  rolloutId: string,
): FencingGuard => {
  const hash = computeShortHash(`${namespace}/${deployment}`);
  return {
    holder: { key: `${HOLDER_KEY_PREFIX}${hash}`, value: holderToken },
    rollbackToken: { key: `${ANNOTATION_PREFIX}way-back-${hash}`, value: rolloutId },
  };
};

/**
 * Returns where a rollout writes its ownership markers (fencing tokens): in the labels of a Deployment, and in the
 * annotations of other kinds.
 */
export const getFencingTokenField = (kind: string): 'labels' | 'annotations' =>
  kind === 'Deployment' ? 'labels' : 'annotations';

export const readFencingToken = (object: KubeObject, token: FencingToken): string | null =>
  object.metadata[getFencingTokenField(object.kind)]?.[token.key] ?? null;

/** True if the rollout of another Deployment has marked the object too. */
export const hasOtherHolder = (object: KubeObject, { holder }: FencingGuard): boolean =>
  Object.keys(object.metadata[getFencingTokenField(object.kind)] ?? {}).some(
    (key) => key.startsWith(HOLDER_KEY_PREFIX) && key !== holder.key,
  );

/**
 * Builds the JSON Pointer to the label or annotation that marks an object as owned by a rollout. `/` and `~` are
 * escaped as RFC 6901 requires.
 */
export const buildFencingTokenPath = (kind: string, token: FencingToken): string =>
  `/metadata/${getFencingTokenField(kind)}/${token.key.replaceAll('~', '~0').replaceAll('/', '~1')}`;

/** Truncates a name that is too long, and appends a hash of the full name to keep it unique. */
export const truncateNameWithHash = (name: string, maxLength: number): string =>
  name.length <= maxLength
    ? name
    : `${name.slice(0, maxLength - 11).replace(/[^a-zA-Z0-9]+$/, '')}-${computeShortHash(name)}`;
