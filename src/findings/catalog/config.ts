import type { Rule } from './rule.ts';

export const CONFIG_CATALOG = {} satisfies Record<string, Rule>;
