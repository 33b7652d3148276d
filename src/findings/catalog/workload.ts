import type { Rule } from './rule.ts';

export const WORKLOAD_CATALOG = {} satisfies Record<string, Rule>;
