import { expect, test } from 'vitest';
import { createEndpoints, type Slice } from '../farm/endpoints.ts';

const slice = (uid: string, pods: Readonly<Record<string, boolean>>): Slice => ({
  metadata: { uid },
  endpoints: Object.entries(pods).map(([pod, ready]) => ({ conditions: { ready }, targetRef: { uid: pod } })),
});

test('a pod is listed while any slice has it as ready', () => {
  const endpoints = createEndpoints();
  endpoints.upsert(slice('stable', { a: true, b: false }));
  endpoints.upsert(slice('both', { a: true }));
  expect([endpoints.isListed('a'), endpoints.isListed('b')]).toEqual([true, false]);

  endpoints.upsert(slice('stable', { a: false }));
  expect(endpoints.isListed('a')).toBe(true);
  endpoints.remove('both');
  expect(endpoints.isListed('a')).toBe(false);
});

test('slices that were deleted while nobody watched are forgotten', () => {
  const endpoints = createEndpoints();
  endpoints.upsert(slice('gone', { a: true }));
  endpoints.upsert(slice('kept', { b: true }));
  endpoints.keep(new Set(['kept']));
  expect([endpoints.isListed('a'), endpoints.isListed('b')]).toEqual([false, true]);
});
