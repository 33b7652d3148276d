// Lists the pod template fields that users often indent wrongly, and where each belongs.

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
/** `resources` and `securityContext` are left out because they are also valid on the pod. */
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
