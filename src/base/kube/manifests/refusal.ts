/**
 * The reason why a manifest document is rejected.
 *
 * - `invalid`: the parser found an error. kubectl may still accept the document, so it is worth trying.
 * - `unsupported`: the document exceeds a limit or would lose data, even if kubectl accepts it.
 */
export type RefusalKind = 'invalid' | 'unsupported';

/** Aborts the parsing of one manifest document. The message never quotes the manifest, which may contain secrets. */
export class RefusalError extends Error {
  readonly kind: RefusalKind;
  readonly offset: number;

  constructor(kind: RefusalKind, offset: number, message: string) {
    super(message);
    this.kind = kind;
    this.offset = offset;
  }
}

/**
 * The deepest nesting allowed in a manifest. Later code walks objects recursively, and could overflow the stack without
 * a limit. The deepest CRDs have fewer than half as many levels.
 */
export const MAX_DEPTH = 100;
export const TOO_DEEP_MESSAGE = `it has more than ${MAX_DEPTH} levels of nesting`;
