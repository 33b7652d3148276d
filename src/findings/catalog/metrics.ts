import type { Rule } from './rule.ts';

export const METRICS_CATALOG = {} satisfies Record<string, Rule>;
