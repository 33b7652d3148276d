import { defineRule } from '../define-rule.ts';

/**
 * A placeholder that only gives the e2e suite a check name. Manifests are validated earlier, in
 * src/preflight/validate-references.ts, because a first release needs that too and has no target.
 */
export const manifestCheck = defineRule({ name: 'manifest', check: () => {} });
