import { readAuditEvents, selectWriteEvents } from './audit.ts';
import { getCollectionPath } from './kinds.ts';
import type { SuiteContext } from './shop.ts';
import type { WeightSpan } from './weight-watch.ts';

/**
 * Ends each weight span at the next accepted write to a route kind, according to the audit log. On a busy machine, the
 * watch may report that write a second late.
 */
export const clipWeightSpansAtWrites = (
  { stack }: Pick<SuiteContext, 'stack'>,
  user: string,
  kinds: readonly string[],
  spans: readonly WeightSpan[],
): readonly WeightSpan[] => {
  const resources = kinds.map((kind) => getCollectionPath(kind, '').split('/').at(-1));
  const writeTimes = selectWriteEvents(readAuditEvents(stack.auditLog, user))
    .filter(({ resource, status }) => resources.includes(resource) && status < 300)
    .map(({ at }) => at);
  return spans.map((span) => ({ ...span, to: Math.min(span.to, writeTimes.find((at) => at > span.from) ?? span.to) }));
};
