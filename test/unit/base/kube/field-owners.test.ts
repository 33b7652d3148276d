import { describe, expect, test } from 'vitest';
import { giveFieldsToOwners, recordFieldOwners } from '../../../../src/base/kube/field-owners.ts';
import type { KubeObject, ManagedFieldsEntry } from '../../../../src/base/kube/objects.ts';
import { CONFIG_MAP } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import type { Json } from '../../../../src/base/util/units.ts';

const entry = (manager: string, operation: string, spec: Json, apiVersion = 'v1'): ManagedFieldsEntry => ({
  manager,
  operation,
  apiVersion,
  fieldsType: 'FieldsV1',
  fieldsV1: { 'f:spec': spec },
});
const own = (spec: Json): ManagedFieldsEntry => entry('canary-rollout', 'Update', spec);
const withManagers = (...managedFields: readonly ManagedFieldsEntry[]): KubeObject => ({
  ...CONFIG_MAP,
  metadata: { name: 'web', managedFields },
});

const RULES = { 'f:rules': {} };
const HOSTS = { 'f:hosts': {} };

describe('giveFieldsToOwners', () => {
  test('gives a shared field to each of its owners, and recreates a manager that had lost all its fields', () => {
    const owners = [entry('team', 'Apply', { ...RULES, ...HOSTS }), entry('helm', 'Apply', RULES)];

    expect(giveFieldsToOwners(withManagers(entry('team', 'Apply', HOSTS), own(RULES)), owners)).toEqual(owners);
  });

  test('restores a list item that was removed and added again, without its defaults', () => {
    const item = { '.': {}, 'f:name': {} };
    const owner = entry('team', 'Apply', { 'f:env': { 'k:{"name":"A"}': item } });
    const live = withManagers(own({ 'f:env': { '.': {}, 'k:{"name":"A"}': { ...item, 'f:default': {} } } }));

    expect(giveFieldsToOwners(live, [owner])).toEqual([owner]);
  });

  test('keeps the ownership of a map whose last key comes back', () => {
    const owner = entry('terraform', 'Update', { 'f:labels': { '.': {}, 'f:a': {} } });
    const live = withManagers(entry('terraform', 'Update', { 'f:labels': {} }), own({ 'f:labels': { 'f:a': {} } }));

    expect(giveFieldsToOwners(live, [owner])).toEqual([owner]);
  });

  test('adds to the entry of an applier that has moved to another API version', () => {
    const live = withManagers(entry('team', 'Apply', HOSTS, 'v2'), own(RULES));

    expect(giveFieldsToOwners(live, [entry('team', 'Apply', RULES)])).toEqual([
      entry('team', 'Apply', { ...HOSTS, ...RULES }, 'v2'),
    ]);
  });

  test('never gives a field to an applier that did not own it', () => {
    const operator = entry('operator', 'Apply', HOSTS);

    expect(giveFieldsToOwners(withManagers(operator, own(RULES)), [operator])).toEqual([operator]);
  });

  test('keeps the fields of an object that the action created and no other tool deploys', () => {
    const hotfix = entry('kubectl-edit', 'Update', RULES);

    expect(giveFieldsToOwners(withManagers(own({ ...RULES, ...HOSTS })), [hotfix])).toEqual([hotfix, own(HOSTS)]);
    expect(giveFieldsToOwners(withManagers(own(HOSTS)), [])).toEqual([own(HOSTS)]);
  });
});

test('recordFieldOwners leaves out the action, the status, and an object that is too large for the saved state', () => {
  const team = entry('team', 'Apply', RULES);
  const keys = Object.fromEntries(Array.from({ length: 10_000 }, (_, index) => [`f:${index}`, {}]));
  const ref = createObjectRef(CONFIG_MAP, 'shop', 'small');

  expect(
    recordFieldOwners([
      { ref: { ...ref, name: 'large' }, live: withManagers(entry('team', 'Apply', keys)) },
      { ref, live: withManagers(team, own(HOSTS), { ...team, manager: 'controller', subresource: 'status' }) },
    ]),
  ).toEqual({ [toCacheKey(ref)]: [team] });
});
