import type { Rule } from './rule.ts';

export const ROUTES_CATALOG = {} satisfies Record<string, Rule>;
