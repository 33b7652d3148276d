import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import { createFakeTools } from '../../../../fakes/whole-release.ts';

const API_VERSIONS: Readonly<Record<string, string>> = {
  Deployment: 'apps/v1',
  StatefulSet: 'apps/v1',
  Job: 'batch/v1',
  Ingress: 'networking.k8s.io/v1',
  RoleBinding: 'rbac.authorization.k8s.io/v1',
  ExternalSecret: 'external-secrets.io/v1',
  Database: 'example.com/v1',
};

/** Builds an object from `KIND [NAME [NAMESPACE]]`. */
export const build = (id: string, fields: object = {}, metadata: object = {}): KubeObject => {
  const [kind = '', name = 'web', namespace = 'shop'] = id.split(' ');
  return { apiVersion: API_VERSIONS[kind] ?? 'v1', kind, metadata: { name, namespace, ...metadata }, ...fields };
};

export const buildDeployment = (spec: object, metadata: object = {}) =>
  build('Deployment', { spec: { template: { spec } } }, metadata);

export const toRef = ({ apiVersion, kind, metadata: { name, namespace = '' } }: KubeObject) =>
  createObjectRef({ apiVersion, kind, plural: `${kind.toLowerCase()}s` }, namespace, name);

export const toManifest = (...objects: KubeObject[]) =>
  objects.map((object) => `---\n# Source\n${JSON.stringify(object)}\n`).join('');

export const NO_TOOLS = createFakeTools(() => ({ kind: 'not-installed' }));
