import type { CheckRow } from '../ports/rule.ts';

/** A row of the table of cluster checks in the docs. Without a code, it rejects nothing. */
export const row = (
  found: string,
  handling: string,
  code: CheckRow['code'] = null,
  override: CheckRow['override'] = null,
): CheckRow => ({ found, handling, code, override });
