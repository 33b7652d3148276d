import { type KubeObject, viewSpec } from './objects.ts';
import { findResourceByPlural } from './resources.ts';
import { ApiError } from './status.ts';
import { findStoredObject, listStoredObjects, type ObjectStore } from './store.ts';

const getServiceAccountName = (pod: KubeObject): string =>
  viewSpec<{ serviceAccountName?: string }>(pod).serviceAccountName ?? 'default';

/** A ServiceAccount also counts as existing if an existing pod uses it. */
export const hasServiceAccount = (store: ObjectStore, namespace: string, account: string): boolean => {
  const [accounts, pods] = [findResourceByPlural('', 'serviceaccounts'), findResourceByPlural('', 'pods')];
  if (account === 'default' || !accounts || !pods || findStoredObject(store, accounts, namespace, account)) return true;
  return listStoredObjects(store, pods, namespace).some((pod) => getServiceAccountName(pod) === account);
};

/** Rejects a pod whose ServiceAccount does not exist (kubernetes, plugin/pkg/admission/serviceaccount). */
export const admitPod = (store: ObjectStore, pod: KubeObject): void => {
  const [account, { name, namespace = '' }] = [getServiceAccountName(pod), pod.metadata];
  if (hasServiceAccount(store, namespace, account)) return;
  const message = `pods "${name}" is forbidden: error looking up service account ${namespace}/${account}: serviceaccount "${account}" not found`;
  throw new ApiError({ code: 403, reason: 'Forbidden', message, details: { name, kind: 'pods' } });
};
