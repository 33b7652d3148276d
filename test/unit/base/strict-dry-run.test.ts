import { expect, test } from 'vitest';
import { sendStrictDryRun } from '../../../src/base/calls/strict-dry-run.ts';
import { DEPLOYMENT, type WriteRequest } from '../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../src/base/kube/refs.ts';
import type { CallResult, Cluster } from '../../../src/base/ports/cluster.ts';

const STORED = { ...DEPLOYMENT, metadata: { name: 'web' }, spec: { replicas: 2 } };
/** Kubernetes 1.23.5 answers a server-side apply with this message and HTTP 500. */
const UNDECLARED = 'failed to create typed patch object: .spec.pasued: field not declared in schema';

const dryRun = async (spec: object, applyResult: CallResult<typeof STORED>, fields: Partial<WriteRequest> = {}) => {
  const send: Cluster['send'] = async ({ contentType }, { dryRun }) => {
    expect(dryRun).toBe(true);
    return contentType === 'application/apply-patch+yaml' ? applyResult : { kind: 'ok', value: STORED };
  };
  const ref = createObjectRef(DEPLOYMENT, 'shop', 'web');
  const request = { verb: 'patch', ref, contentType: 'application/merge-patch+json', body: {}, ...fields } as const;
  return sendStrictDryRun({ send } as Cluster, request, { spec }, AbortSignal.timeout(1_000));
};

test('a field that an old API server drops is refused by its name', async () => {
  expect(await dryRun({ replicas: 2, pasued: false }, { kind: 'unreachable', message: UNDECLARED })).toMatchObject({
    kind: 'invalid',
    message: 'unknown field "spec.pasued"',
  });
});

test.for<CallResult<typeof STORED>>([
  { kind: 'ok', value: STORED },
  { kind: 'forbidden', message: 'cannot patch' },
  { kind: 'invalid', message: 'spec.selector: Required value', causes: [] },
])('a known field that is not stored is accepted if the server-side apply ends as $kind', async (applyResult) => {
  expect(await dryRun({ replicas: 2, paused: false }, applyResult)).toEqual({ kind: 'ok', value: STORED });
});

test('a request that may drop fields is not checked', async () => {
  const result = await dryRun(
    { pasued: true },
    { kind: 'unreachable', message: UNDECLARED },
    { dropsUnknownFields: true },
  );

  expect(result.kind).toBe('ok');
});
