import { auditOf, writesOf } from './audit.ts';
import type { Held } from './journal.ts';
import { collectionOf } from './kinds.ts';
import type { Context } from './shop.ts';

/**
 * A watch may tell of a write a second late on a busy machine, and the audit log knows when it came: what a weight got ends
 * with the next accepted write of the kinds that hold it.
 */
export const heldUntilWritten = (
  { stack }: Pick<Context, 'stack'>,
  user: string,
  kinds: readonly string[],
  held: readonly Held[],
): readonly Held[] => {
  const resources = kinds.map((kind) => collectionOf(kind, '').split('/').at(-1));
  const writes = writesOf(auditOf(stack.auditLog, user))
    .filter(({ resource, status }) => resources.includes(resource) && status < 300)
    .map(({ at }) => at);
  return held.map((span) => ({ ...span, to: Math.min(span.to, writes.find((at) => at > span.from) ?? span.to) }));
};
