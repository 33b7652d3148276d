// Where the fields of a pod template stand that people indent wrongly.

export const OF_METADATA = ['labels', 'annotations'];
export const OF_POD = [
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
/** Not `resources` and `securityContext`, which a pod has too. */
export const OF_CONTAINER = [
  'image',
  'env',
  'envFrom',
  'ports',
  'volumeMounts',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
];

export const HOMES: readonly (readonly [home: string, keys: readonly string[]])[] = [
  ['spec.template.metadata', OF_METADATA],
  ['spec.template.spec', OF_POD],
  ['spec.template.spec.containers[]', OF_CONTAINER],
];
