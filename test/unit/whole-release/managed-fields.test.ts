// The e2e case `twin-server-side` compares the ordinary cases with kubectl. These involve a second field manager.
import { expect, test } from 'vitest';
import { CONFIG_MAP, createObjectRef } from '../../../src/kube/objects/objects.ts';
import { simulateKubectlApply } from '../../../src/whole-release/objects/apply.ts';
import { checkFieldsOfOtherApplyManagers } from '../../../src/whole-release/plan/apply-managers.ts';

const DESIRED = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { KEPT: 'new' } };

const buildLiveConfigMap = (manager: string) => ({
  ...DESIRED,
  data: { KEPT: 'old', DROPPED: 'old', SHARED: 'old', FOREIGN: 'old' },
  metadata: {
    name: 'settings',
    managedFields: [
      { manager, operation: 'Apply', fieldsV1: { 'f:data': { 'f:KEPT': {}, 'f:DROPPED': {}, 'f:SHARED': {} } } },
      { manager: 'operator', operation: 'Update', fieldsV1: { 'f:data': { 'f:SHARED': {}, 'f:FOREIGN': {} } } },
    ],
  },
});

test.each([
  ['kubectl', ['KEPT', 'SHARED', 'FOREIGN'], []],
  ['pipeline', ['KEPT', 'DROPPED', 'SHARED', 'FOREIGN'], ['apply-keeps-fields']],
])('an object that %s applied server-side keeps %j', (manager, keys, rules) => {
  const live = buildLiveConfigMap(manager);
  const next = simulateKubectlApply(DESIRED, live);
  const item = { ref: createObjectRef(CONFIG_MAP, 'shop', 'settings'), live, desired: DESIRED, next, request: null };

  expect(Object.keys(next['data'] as object)).toEqual(keys);
  expect(checkFieldsOfOtherApplyManagers([item]).map(({ rule }) => rule)).toEqual(rules);
});
