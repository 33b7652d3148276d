import { type KubeObject, viewSpec } from './objects.ts';
import { resourceOf } from './resources.ts';
import { ApiError } from './status.ts';
import { find, list, type Store } from './store.ts';

const accountOf = (pod: KubeObject): string =>
  viewSpec<{ serviceAccountName?: string }>(pod).serviceAccountName ?? 'default';

/** The ServiceAccount of a pod which runs is taken to be there. */
export const hasAccount = (store: Store, namespace: string, account: string): boolean => {
  const [accounts, pods] = [resourceOf('', 'serviceaccounts'), resourceOf('', 'pods')];
  if (account === 'default' || !accounts || !pods || find(store, accounts, namespace, account)) return true;
  return list(store, pods, namespace).some((other) => accountOf(other) === account);
};

/** A pod needs its account (kubernetes, plugin/pkg/admission/serviceaccount). */
export const admitPod = (store: Store, pod: KubeObject): void => {
  const [account, { name, namespace = '' }] = [accountOf(pod), pod.metadata];
  if (hasAccount(store, namespace, account)) return;
  const message = `pods "${name}" is forbidden: error looking up service account ${namespace}/${account}: serviceaccount "${account}" not found`;
  throw new ApiError({ code: 403, reason: 'Forbidden', message, details: { name, kind: 'pods' } });
};
