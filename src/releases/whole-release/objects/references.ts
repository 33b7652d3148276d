// Finds out whether one object needs another, so that nothing is deleted from under it.
import { isSameConfig, listConfigNames } from '../../../base/kube/config-names.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { getWorkloadPodSpec } from '../../../base/kube/workloads.ts';
import { asRecord, asRecordArray, type UnknownRecord } from '../../../base/util/shape.ts';

const listStrings = (value: unknown): readonly string[] => {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listStrings) : [];
};

/** True if a setting has the Service's address, as in `redis`, `redis:6379` or `http://redis.shop.svc`. */
const hasServiceAddress = (settings: unknown, { metadata: { name, namespace } }: KubeObject): boolean => {
  const address = new RegExp(`^${name}$|(?://|@)${name}(?![\\w.-])|(?<![\\w./-])${name}(?::\\d|\\.${namespace}\\b)`);
  return listStrings(settings).some((text) => address.test(text));
};

const podSpecRefersTo = (podSpec: UnknownRecord, object: KubeObject): boolean => {
  const { kind, metadata } = object;
  if (kind === 'ServiceAccount') return podSpec['serviceAccountName'] === metadata.name;
  if (kind !== 'Service')
    return listConfigNames(podSpec).some((config) => isSameConfig(config, { kind, name: metadata.name }));
  const containers = [podSpec['containers'], podSpec['initContainers']].flatMap(asRecordArray);
  const settings = containers.map(({ env, command, args }) => [
    asRecordArray(env).map(({ value }) => value),
    command,
    args,
  ]);
  return hasServiceAddress(settings, object);
};

export const refersToObject = (user: KubeObject, object: KubeObject): boolean => {
  const { kind, metadata } = object;
  if (metadata.namespace && user.metadata.namespace && metadata.namespace !== user.metadata.namespace) return false;
  if (user.kind === 'ConfigMap') return kind === 'Service' && hasServiceAddress(user['data'], object);
  const roleRef = asRecord(user['roleRef']);
  if (roleRef['kind'] === kind) return roleRef['name'] === metadata.name;
  const spec = asRecord(user['spec']);
  if (kind === 'Service' && spec['serviceName'] === metadata.name) return true;
  const podSpec = user.kind === 'Pod' ? spec : getWorkloadPodSpec(user);
  if ('containers' in podSpec) return podSpecRefersTo(podSpec, object);
  // Routes and custom resources name their Services and Secrets in fields of their own. Selectors hold only labels.
  const { selector: _selector, podSelector: _podSelector, scaleTargetRef: _target, ...fields } = spec;
  const isPolicyOrService = ['NetworkPolicy', 'Service'].includes(user.kind);
  return (
    !isPolicyOrService &&
    ['Service', 'Secret', 'ConfigMap'].includes(kind) &&
    listStrings(fields).includes(metadata.name)
  );
};
