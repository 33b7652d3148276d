import { defineRule } from '../define-rule.ts';

/**
 * An empty check, which exists only so that the e2e suite can refer to manifest validation by a check name. Manifests
 * are validated earlier, in src/preflight/target/validate-references.ts, because a first release needs that too and has no
 * stable Deployment for a cluster check to inspect.
 */
export const manifestCheck = defineRule({ name: 'manifest', check: () => {} });
