import type { ClusterRule } from '../../ports/rule.ts';

/**
 * Only a name for the e2e suite: a manifest is checked before there is a target, because the first
 * release of a Deployment needs it too (src/preflight/validate-references.ts).
 */
export const manifest: ClusterRule = {
  name: 'manifest',
  reads: () => [],
  permissions: [],
  find: () => [],
};
