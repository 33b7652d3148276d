// The e2e case `twin-server-side` compares the ordinary cases with kubectl. These involve a second field manager.

import { expect, test } from 'vitest';
import { collectFindings } from '../../../../src/base/findings/finding.ts';
import { giveFieldsToOwners } from '../../../../src/base/kube/field-owners.ts';
import { CONFIG_MAP } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import type { Json } from '../../../../src/base/util/units.ts';
import { simulateKubectlApply } from '../../../../src/releases/whole-release/objects/apply.ts';
import { listOwnFieldsAsKubectl } from '../../../../src/releases/whole-release/objects/managed-fields.ts';
import { checkFieldsOfOtherApplyManagers } from '../../../../src/releases/whole-release/plan/apply-managers.ts';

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
  const afterRelease = simulateKubectlApply(DESIRED, live);
  const item = {
    ref: createObjectRef(CONFIG_MAP, 'shop', 'settings'),
    live,
    desired: DESIRED,
    afterRelease,
    request: null,
  };

  expect(Object.keys(afterRelease['data'] as object)).toEqual(keys);
  expect(collectFindings((report) => checkFieldsOfOtherApplyManagers([item], report)).map(({ rule }) => rule)).toEqual(
    rules,
  );
});

test("gives kubectl the action's fields, but not `replicas`", () => {
  const entry = (manager: string, operation: string, spec: Json) => ({
    manager,
    operation,
    apiVersion: 'apps/v1',
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:spec': spec },
  });
  const other = entry('operator', 'Update', { 'f:paused': {} });
  const managedFields = [
    entry('kubectl', 'Apply', { 'f:selector': {} }),
    other,
    entry('canary-rollout', 'Update', { 'f:replicas': {}, 'f:revisionHistoryLimit': {} }),
  ];
  const live = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web', managedFields } };

  expect(giveFieldsToOwners(live, listOwnFieldsAsKubectl(live))).toEqual([
    entry('kubectl', 'Apply', { 'f:selector': {}, 'f:revisionHistoryLimit': {} }),
    other,
  ]);
});
