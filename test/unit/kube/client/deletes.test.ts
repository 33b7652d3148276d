import { expect, test } from 'vitest';
import { withGuardedDeletes } from '../../../../src/kube/client/deletes.ts';
import { createObjectRef, SECRET, type WriteRequest } from '../../../../src/kube/objects/objects.ts';
import type { Cluster } from '../../../../src/ports/cluster.ts';

test.each([
  [{ preconditions: { uid: 'a1' } }, 'ok', 1],
  [{ preconditions: { uid: '' } }, 'invalid', 0],
  [{}, 'invalid', 0],
])('a delete with the options %j is %s', async (body, kind, count) => {
  const sent: WriteRequest[] = [];
  const lines: string[] = [];
  const send = async (request: WriteRequest) => ({ kind: 'ok', value: sent.push(request) });
  const cluster = withGuardedDeletes({ send } as unknown as Cluster, (line) => lines.push(line));
  const request = {
    verb: 'delete',
    ref: createObjectRef(SECRET, 'shop', 'db'),
    contentType: 'application/json',
    body,
  } as const;

  expect(await cluster.send(request, { dryRun: false, signal: new AbortController().signal })).toMatchObject({ kind });
  expect([sent.length, lines.length]).toEqual([count, count]);
});
