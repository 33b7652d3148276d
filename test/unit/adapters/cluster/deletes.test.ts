import { expect, test } from 'vitest';
import { withGuardedDeletes } from '../../../../src/adapters/cluster/deletes.ts';
import { SECRET, type WriteRequest } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import type { Cluster } from '../../../../src/base/ports/cluster.ts';

test.each([
  [{ preconditions: { uid: 'a1' } }, 'ok', 1],
  [{ preconditions: { uid: '' } }, 'invalid', 0],
  [{}, 'invalid', 0],
])('requires a UID precondition on a delete: the options %j give the result %s', async (body, kind, count) => {
  const sentRequests: WriteRequest[] = [];
  const logLines: string[] = [];
  const send = async (request: WriteRequest) => ({ kind: 'ok', value: sentRequests.push(request) });
  const cluster = withGuardedDeletes({ send } as unknown as Cluster, (line) => logLines.push(line));
  const request = {
    verb: 'delete',
    ref: createObjectRef(SECRET, 'shop', 'db'),
    contentType: 'application/json',
    body,
  } as const;

  expect(await cluster.send(request, { dryRun: false, signal: new AbortController().signal })).toMatchObject({ kind });
  expect([sentRequests.length, logLines.length]).toEqual([count, count]);
});
