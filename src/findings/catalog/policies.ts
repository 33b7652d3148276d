import type { Rule } from './rule.ts';

export const POLICIES_CATALOG = {} satisfies Record<string, Rule>;
