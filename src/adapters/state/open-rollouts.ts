import { CONFIG_MAP, type KubeObject, LEASE } from '../../base/kube/objects.ts';
import { createListRef } from '../../base/kube/refs.ts';
import { buildStateObjectName } from '../../base/kube/state-name.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import type { OpenRollout } from '../../base/ports/state-store.ts';
import { upgradeState } from '../../base/stored/upgrade/state.ts';
import { asRecord, asString, parseJsonObject, type UnknownRecord } from '../../base/util/shape.ts';
import { STATE_LABELS } from './lock.ts';

const STATE_NAME_PREFIX = buildStateObjectName('');
/**
 * Matches the object names that the API server accepts:
 * https://kubernetes.io/docs/concepts/overview/working-with-objects/names/
 */
const OBJECT_NAME_PATTERN = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;
const STATE_LABEL_SELECTOR = Object.entries(STATE_LABELS)
  .map(([key, value]) => `${key}=${value}`)
  .join(',');

/**
 * Lists the Deployments that have a rollout state in one namespace, or in all namespaces if it is null. This needs
 * permission to list ConfigMaps there. An unreadable state is listed too, under the name derived from its ConfigMap's
 * name. The result is sorted.
 */
export const listOpenRollouts = async (
  cluster: Cluster,
  namespace: string | null,
  signal: AbortSignal,
): Promise<CallResult<readonly OpenRollout[]>> => {
  const configMaps = await cluster.list(createListRef(CONFIG_MAP, namespace ?? '', STATE_LABEL_SELECTOR), signal);
  if (configMaps.kind !== 'ok') return configMaps;
  const rollouts = configMaps.value
    .map((object) => toOpenRollout(object, namespace))
    .filter((rollout) => rollout !== null);
  const leases = await cluster.list(createListRef(LEASE, namespace ?? '', STATE_LABEL_SELECTOR), signal);
  const lockOnlyRollouts =
    leases.kind === 'ok' ? listLeasesWithoutState(leases.value, configMaps.value, namespace) : [];
  return { kind: 'ok', value: [...rollouts, ...lockOnlyRollouts].toSorted(compareByNamespaceAndName) };
};

/**
 * Lists the Leases of runs that died before saving any state. Without permission to list Leases, they stay until the
 * next run.
 */
const listLeasesWithoutState = (
  leases: readonly KubeObject[],
  states: readonly KubeObject[],
  listedNamespace: string | null,
): readonly OpenRollout[] => {
  const toNamespacedName = ({ metadata }: KubeObject): string =>
    `${metadata.namespace ?? listedNamespace ?? ''}/${metadata.name}`;
  const stateKeys = new Set(states.map(toNamespacedName));
  return leases
    .filter((lease) => !stateKeys.has(toNamespacedName(lease)))
    .map((lease) => toOpenRollout(lease, listedNamespace))
    .filter((rollout) => rollout !== null)
    .map((rollout) => ({ ...rollout, hasOnlyLease: true }));
};

const compareByNamespaceAndName = (a: OpenRollout, b: OpenRollout): number => {
  const [keyA, keyB] = [`${a.namespace}/${a.deployment}`, `${b.namespace}/${b.deployment}`];
  return keyA < keyB ? -1 : Number(keyA > keyB);
};

/**
 * Returns the rollout that a state ConfigMap or a Lease belongs to. Returns null if the object's name lacks the prefix
 * of the action's state objects, whatever its labels are.
 */
const toOpenRollout = (configMap: KubeObject, listedNamespace: string | null): OpenRollout | null => {
  const { name, namespace = listedNamespace ?? '' } = configMap.metadata;
  if (!name.startsWith(STATE_NAME_PREFIX) || !OBJECT_NAME_PATTERN.test(namespace)) return null;
  const state = upgradeState(parseJsonObject(asString(asRecord(configMap['data'])['state']) ?? ''));
  const savedName = readDeploymentNameFromState(state);
  // The Deployment name in the saved state is used only if it matches the ConfigMap's name. Otherwise one Deployment's
  // state could direct `sweep` to another Deployment.
  const deployment =
    savedName !== null && buildStateObjectName(savedName) === name ? savedName : name.slice(STATE_NAME_PREFIX.length);
  if (!OBJECT_NAME_PATTERN.test(deployment)) return null;
  return { namespace, deployment, ...(state['owner'] !== undefined && { isReservation: true }) };
};

/** Reads the Deployment's name from the saved state. The ConfigMap's own name may contain only a shortened form. */
const readDeploymentNameFromState = (state: UnknownRecord): string | null => {
  const deployment = state['deployment'] ?? asRecord(asRecord(state['plan'])['target'])['deployment'];
  return typeof deployment === 'string' && OBJECT_NAME_PATTERN.test(deployment) ? deployment : null;
};
