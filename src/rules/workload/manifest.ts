import type { ClusterRule } from '../../ports/rule.ts';
import { row } from '../row.ts';

/**
 * Only its rows: what a manifest needs, and what else is in it, is looked at before there is a target, because the first
 * release of a Deployment needs it too (src/preflight/validate-template.ts).
 */
export const manifest: ClusterRule = {
  name: 'manifest',
  rows: [
    row(
      'a ConfigMap, its key or a Secret that the new pods need and that does not exist',
      'refuses, with the nearest name',
      'invalid-config',
      '`optional: true` in the template',
    ),
    row('other objects in the `manifest`, other fields of its Deployment', 'names them; does not release them'),
    row('a `manifest` with another selector than the Deployment', 'refuses', 'invalid-config'),
    row('a `manifest` for a Deployment that does not exist yet', 'creates it; removes it if it does not become ready'),
  ],
  reads: () => [],
  permissions: [],
  find: () => [],
};
