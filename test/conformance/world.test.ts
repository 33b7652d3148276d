import { expect, test } from 'vitest';
import { JsonPatch, type PatchOperation } from '../../src/base/kube/json-patch.ts';
import { createObjectRef } from '../../src/base/kube/refs.ts';
import { createValidatingWriteHook } from './router-fixture.ts';
import { applyRequestsOrThrow, type ClusterSnapshot, createClusterSnapshot } from './world.ts';

const routeRef = createObjectRef({ apiVersion: 'example.com/v1', kind: 'Route', plural: 'routes' }, 'shop', 'checkout');
const snapshot: ClusterSnapshot = createClusterSnapshot([
  {
    ref: routeRef,
    object: {
      apiVersion: routeRef.apiVersion,
      kind: routeRef.kind,
      metadata: { name: routeRef.name, namespace: 'shop', annotations: { 'a/b': '1' } },
      spec: { backends: [{ name: 'search' }] },
    },
  },
]);
const buildPatchAttempt =
  (...operations: readonly PatchOperation[]) =>
  () =>
    applyRequestsOrThrow(snapshot, [JsonPatch.request(routeRef, operations)]);

test('names the failing operation and the actual value when a JSON Patch is rejected', () => {
  const passingTest = JsonPatch.test('/spec/backends/0/name', 'search');

  expect(buildPatchAttempt(passingTest, JsonPatch.test('/spec/backends/0/name', 'checkout'))).toThrow(
    'patch refused: the test of /spec/backends/0/name does not hold: there is "search", and not "checkout"',
  );
  expect(buildPatchAttempt(passingTest, JsonPatch.testAbsent('/metadata/annotations/a~1b'))).toThrow(
    'there is "1", and not null',
  );
  expect(buildPatchAttempt(passingTest, JsonPatch.remove('/spec/weight'))).toThrow(
    'remove has no place at /spec/weight: there is nothing',
  );
  expect(buildPatchAttempt(passingTest, JsonPatch.add('/spec/rules/0/name', 'x'))).toThrow(
    'add has no place at /spec/rules/0/name',
  );
});

test('throws if the API server accepts a write that the controller would reject', () => {
  const onWrite = createValidatingWriteHook({ faults: () => ['the sum is 99'] });

  expect(() =>
    applyRequestsOrThrow(snapshot, [JsonPatch.request(routeRef, [JsonPatch.add('/spec/weight', 99)])], onWrite),
  ).toThrow('Route would be refused: the sum is 99');
});
