import { auditOf, writesOf } from './audit.ts';
import type { Held } from './journal.ts';
import { collectionOf } from './kinds.ts';
import type { Context } from './shop.ts';

/**
 * Ends each weight span at the next accepted write to a route kind, according to the audit log. On a busy machine, the
 * watch may report that write a second late.
 */
export const heldUntilWritten = (
  { stack }: Pick<Context, 'stack'>,
  user: string,
  kinds: readonly string[],
  spans: readonly Held[],
): readonly Held[] => {
  const resources = kinds.map((kind) => collectionOf(kind, '').split('/').at(-1));
  const writeTimes = writesOf(auditOf(stack.auditLog, user))
    .filter(({ resource, status }) => resources.includes(resource) && status < 300)
    .map(({ at }) => at);
  return spans.map((span) => ({ ...span, to: Math.min(span.to, writeTimes.find((at) => at > span.from) ?? span.to) }));
};
