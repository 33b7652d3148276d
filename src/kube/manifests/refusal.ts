/**
 * - `invalid`: the reader finds a mistake. kubectl may still accept the document, so it is worth asking.
 * - `unsupported`: the document exceeds a limit or would lose data, whatever kubectl says.
 */
export type RefusalKind = 'invalid' | 'unsupported';

/** Ends the reading of one document. The message never quotes the text, which may hold secrets. */
export class RefusalError extends Error {
  readonly kind: RefusalKind;
  readonly offset: number;

  constructor(kind: RefusalKind, offset: number, message: string) {
    super(message);
    this.kind = kind;
    this.offset = offset;
  }
}

/** Later code walks objects by recursion. The deepest CRDs have less than half as many levels. */
export const MAX_DEPTH = 100;
export const TOO_DEEP = `it has more than ${MAX_DEPTH} levels of nesting`;
