import type { KubeObject } from '../../../kube/objects/objects.ts';
import type { Sides } from '../weighted/dialect.ts';

/** What tells the entries of a route apart where it is read for its preview alone. */
export const previewSides = ({ metadata }: KubeObject, service: string, preview: string): Sides => ({
  namespace: metadata.namespace ?? '',
  service,
  canaryService: null,
  companions: [],
  preview: { cohort: { kind: 'header', name: '', value: '' }, own: { deployment: '', service: preview, relabel: {} } },
});
