import type { ClusterRule } from '../../ports/rule.ts';

/**
 * Only its rows: what a manifest needs, and what else is in it, is looked at before there is a target, because the first
 * release of a Deployment needs it too (src/preflight/validate-template.ts).
 */
export const manifest: ClusterRule = {
  name: 'manifest',
  rows: [
    {
      found: 'a ConfigMap, its key or a Secret that the new pods need and that does not exist',
      handling: 'refuses, with the nearest name',
      code: 'invalid-config',
      override: '`optional: true` in the template',
    },
    {
      found: 'other objects in the `manifest`, other fields of its Deployment',
      handling: 'names them; does not release them',
      code: null,
      override: null,
    },
    {
      found: 'a `manifest` with another selector than the Deployment',
      handling: 'refuses',
      code: 'invalid-config',
      override: null,
    },
    {
      found: 'a `manifest` for a Deployment that does not exist yet',
      handling: 'creates it; removes it if it does not become ready',
      code: null,
      override: null,
    },
  ],
  reads: () => [],
  permissions: [],
  find: () => [],
};
