import { createHash } from 'node:crypto';
import type { KubeObject } from './objects.ts';

/**
 * The two fencing tokens that a rollout writes on the objects it changes. Their keys end in a hash of
 * namespace/deployment, so that two rollouts can share a route.
 *
 * On a Deployment the tokens are labels. The Deployment controller copies annotations to ReplicaSets, where they would
 * remain, and `kubectl rollout undo` would bring them back.
 */
export interface FencingGuard {
  /**
   * The token of the run that holds the lock. It changes with every takeover, and patches that advance the rollout test
   * it.
   */
  readonly holder: FencingToken;
  /** The token that the rollback patch tests. Its value is the rollout's id, which never changes. */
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
