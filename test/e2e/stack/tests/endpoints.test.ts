import { expect, test } from 'vitest';
import { createReadyEndpointCache, type FarmEndpointSlice } from '../farm/endpoints.ts';

const buildEndpointSlice = (uid: string, pods: Readonly<Record<string, boolean>>): FarmEndpointSlice => ({
  metadata: { uid },
  endpoints: Object.entries(pods).map(([pod, ready]) => ({ conditions: { ready }, targetRef: { uid: pod } })),
});

test('lists a fake pod while any EndpointSlice has it as ready', () => {
  const endpoints = createReadyEndpointCache();
  endpoints.upsert(buildEndpointSlice('stable', { a: true, b: false }));
  endpoints.upsert(buildEndpointSlice('both', { a: true }));
  expect([endpoints.isListed('a'), endpoints.isListed('b')]).toEqual([true, false]);

  endpoints.upsert(buildEndpointSlice('stable', { a: false }));
  expect(endpoints.isListed('a')).toBe(true);
  endpoints.remove('both');
  expect(endpoints.isListed('a')).toBe(false);
});

test('forgets EndpointSlices that were deleted while the watch was down', () => {
  const endpoints = createReadyEndpointCache();
  endpoints.upsert(buildEndpointSlice('gone', { a: true }));
  endpoints.upsert(buildEndpointSlice('kept', { b: true }));
  endpoints.keep(new Set(['kept']));
  expect([endpoints.isListed('a'), endpoints.isListed('b')]).toEqual([false, true]);
});
