import { expect, test } from 'vitest';
import {
  buildAddOperation,
  buildJsonPatchRequest,
  buildRemoveOperation,
  buildTestAbsentOperation,
  buildTestOperation,
  type PatchOperation,
} from '../../src/kube/objects/json-patch.ts';
import { createObjectRef } from '../../src/kube/objects/objects.ts';
import { checkedWrite } from './router-fixture.ts';
import { sendAll, type World, worldOf } from './world.ts';

const ref = createObjectRef({ apiVersion: 'example.com/v1', kind: 'Route', plural: 'routes' }, 'shop', 'checkout');
const world: World = worldOf([
  {
    ref,
    object: {
      apiVersion: ref.apiVersion,
      kind: ref.kind,
      metadata: { name: ref.name, namespace: 'shop', annotations: { 'a/b': '1' } },
      spec: { backends: [{ name: 'search' }] },
    },
  },
]);
const sent =
  (...operations: readonly PatchOperation[]) =>
  () =>
    sendAll(world, [buildJsonPatchRequest(ref, operations)]);

test('a refused patch says which of its operations does not hold, and what is there', () => {
  const found = buildTestOperation('/spec/backends/0/name', 'search');

  expect(sent(found, buildTestOperation('/spec/backends/0/name', 'checkout'))).toThrow(
    'patch refused: the test of /spec/backends/0/name does not hold: there is "search", and not "checkout"',
  );
  expect(sent(found, buildTestAbsentOperation('/metadata/annotations/a~1b'))).toThrow('there is "1", and not null');
  expect(sent(found, buildRemoveOperation('/spec/weight'))).toThrow(
    'remove has no place at /spec/weight: there is nothing',
  );
  expect(sent(found, buildAddOperation('/spec/rules/0/name', 'x'))).toThrow('add has no place at /spec/rules/0/name');
});

test('what the controller would refuse fails the test, although the API server takes it', () => {
  const onWrite = checkedWrite({ faults: () => ['the sum is 99'] });

  expect(() => sendAll(world, [buildJsonPatchRequest(ref, [buildAddOperation('/spec/weight', 99)])], onWrite)).toThrow(
    'Route would be refused: the sum is 99',
  );
});
