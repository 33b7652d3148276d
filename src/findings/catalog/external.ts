import type { Rule } from './rule.ts';

export const EXTERNAL_CATALOG = {} satisfies Record<string, Rule>;
