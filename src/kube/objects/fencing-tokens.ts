import { createHash } from 'node:crypto';
import type { KubeObject } from './objects.ts';

/**
 * The two fencing tokens that a rollout writes on the objects it changes. Their keys end in a hash of
 * namespace/deployment, so that two rollouts can share a route.
 *
 * On a Deployment the tokens are labels instead of annotations. The Deployment controller would copy annotations to
 * ReplicaSets, from which `kubectl rollout undo` would later restore the stale tokens.
 */
export interface FencingGuard {
  /**
   * The fencing token of the run that holds the lock, which changes with every takeover. Patches that advance the
   * rollout test it, so they fail if they come from a run that has lost the lock.
   */
  readonly holder: FencingToken;
  /**
   * The fencing token that the rollback patch tests. Its value is the rollout's id, which stays the same when another
   * run takes over.
   */
  readonly wayBack: FencingToken;
}

export interface FencingToken {
  readonly key: string;
  readonly value: string;
}

export const ANNOTATION_PREFIX = 'canary-rollout.github.io/';

export const computeShortHash = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 10);

export const createFencingGuard = (
  namespace: string,
  deployment: string,
  holderToken: string,
  rolloutId: string,
): FencingGuard => {
  const hash = computeShortHash(`${namespace}/${deployment}`);
  return {
    holder: { key: `${ANNOTATION_PREFIX}holder-${hash}`, value: holderToken },
    wayBack: { key: `${ANNOTATION_PREFIX}way-back-${hash}`, value: rolloutId },
  };
};

/** Returns the metadata field that holds the fencing tokens on this kind of object. */
export const getFencingTokenField = (kind: string): 'labels' | 'annotations' =>
  kind === 'Deployment' ? 'labels' : 'annotations';

export const readFencingToken = (object: KubeObject, token: FencingToken): string | null =>
  object.metadata[getFencingTokenField(object.kind)]?.[token.key] ?? null;

/** Builds the JSON Pointer to a fencing token, with `/` and `~` escaped as RFC 6901 requires. */
export const buildFencingTokenPath = (kind: string, token: FencingToken): string =>
  `/metadata/${getFencingTokenField(kind)}/${token.key.replaceAll('~', '~0').replaceAll('/', '~1')}`;

/** Truncates a name that is too long, and appends a hash of the full name to keep it unique. */
export const truncateNameWithHash = (name: string, maxLength: number): string =>
  name.length <= maxLength
    ? name
    : `${name.slice(0, maxLength - 11).replace(/[^a-zA-Z0-9]+$/, '')}-${computeShortHash(name)}`;
