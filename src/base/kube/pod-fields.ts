// Lists the pod template fields that users often indent wrongly, and where each belongs.

export const POD_METADATA_FIELDS = ['labels', 'annotations'];
export const POD_SPEC_FIELDS = [
  'containers',
  'initContainers',
  'volumes',
  'imagePullSecrets',
  'serviceAccountName',
  'nodeSelector',
  'tolerations',
  'affinity',
  'terminationGracePeriodSeconds',
];
/**
 * The container fields that users often indent at the wrong level. `resources` and `securityContext` are left out
 * because they are also valid on the pod.
 */
export const CONTAINER_FIELDS = [
  'image',
  'env',
  'envFrom',
  'ports',
  'volumeMounts',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
];

export const POD_FIELDS_BY_PARENT: readonly (readonly [home: string, keys: readonly string[]])[] = [
  ['spec.template.metadata', POD_METADATA_FIELDS],
  ['spec.template.spec', POD_SPEC_FIELDS],
  ['spec.template.spec.containers[]', CONTAINER_FIELDS],
];
