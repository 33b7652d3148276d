import type { Rule } from './rule.ts';

export const CLUSTER_CATALOG = {} satisfies Record<string, Rule>;
