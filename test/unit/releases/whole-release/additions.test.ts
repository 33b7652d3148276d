import { expect, test } from 'vitest';
import {
  listAdditiveEntryIds,
  withAdditions,
  withoutEntries,
} from '../../../../src/releases/whole-release/objects/additions.ts';

const build = (apiVersion: string, kind: string) => (fields: object) => ({
  apiVersion,
  kind,
  metadata: { name: 'web' },
  ...fields,
});
const role = build('rbac.authorization.k8s.io/v1', 'Role');
const sealedSecret = build('bitnami.com/v1alpha1', 'SealedSecret');
const externalSecret = build('external-secrets.io/v1', 'ExternalSecret');
const policy = build('networking.k8s.io/v1', 'NetworkPolicy');
const remote = (secretKey: string, key: string) => ({ secretKey, remoteRef: { key } });

test.each([
  [
    role,
    { rules: [{ verbs: ['get'] }] },
    { rules: [{ verbs: ['list'] }] },
    { rules: [{ verbs: ['list'] }, { verbs: ['get'] }] },
  ],
  [
    sealedSecret,
    { spec: { encryptedData: { A: 'old' } } },
    { spec: { encryptedData: { A: 'new', B: 'new' } } },
    { spec: { encryptedData: { A: 'old', B: 'new' } } },
  ],
  [
    externalSecret,
    { spec: { data: [remote('A', 'old')] } },
    { spec: { data: [remote('A', 'new'), remote('B', 'new')] } },
    { spec: { data: [remote('B', 'new'), remote('A', 'old')] } },
  ],
])('adds new entries, changes none, and can take them back (%#)', (buildObject, before, after, expected) => {
  const live = buildObject(before);
  const extended = withAdditions(live, buildObject(after));
  const addedIds = listAdditiveEntryIds(extended).filter((id) => !listAdditiveEntryIds(live).includes(id));

  expect(extended).toEqual(buildObject(expected));
  expect(withoutEntries(extended, addedIds)).toEqual(live);
});

test.each([
  [
    'a first template',
    externalSecret,
    { data: [remote('A', 'a')] },
    { target: { template: { data: { URL: '{{ .A }}' } } } },
  ],
  [
    'rules for other pods',
    policy,
    { podSelector: {} },
    { podSelector: { matchLabels: { app: 'web' } }, ingress: [{}] },
  ],
])('does not add %s', (_, buildObject, before, after) => {
  expect(withAdditions(buildObject({ spec: before }), buildObject({ spec: after }))).toEqual(
    buildObject({ spec: before }),
  );
});

test('gives a CRD its new fields, but no new limits', () => {
  const crd = (spec: object) =>
    build(
      'apiextensions.k8s.io/v1',
      'CustomResourceDefinition',
    )({
      spec: { versions: [{ name: 'v1', schema: { openAPIV3Schema: { properties: { spec } } } }] },
    });
  const integer = { type: 'integer' };
  const next = crd({ required: ['ttl'], properties: { size: { ...integer, maximum: 1 }, ttl: integer } });

  expect(withAdditions(crd({ properties: { size: integer, old: integer } }), next)).toEqual(
    crd({ properties: { size: integer, old: integer, ttl: integer } }),
  );
});
