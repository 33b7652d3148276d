import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { KubeObject, WriteRequest } from '../../../../../src/base/kube/objects.ts';
import { recoverOwnPendingRevision } from '../../../../../src/releases/whole-release/helm/recover.ts';
import {
  buildReplaceManifestRequest,
  markRevisionFailed,
  readStoredHelmRevision,
} from '../../../../../src/releases/whole-release/helm/storage.ts';
import { HELM_REVISION_ANNOTATION } from '../../../../../src/releases/whole-release/objects/record.ts';
import { createFakeCluster } from '../../../../fakes/cluster.ts';
import { build, toManifest } from '../objects/fixtures.ts';

const REVISION = { namespace: 'shop', releaseName: 'shop', revision: 5 };
const MANIFEST = toManifest(build('Service'), build('Job absent'), build('Job done'));
const HOOK_JOB = build('Job migrate jobs');
const DONE_JOB = build('Job done', { status: { conditions: [{ type: 'Complete', status: 'True' }] } });

const buildRevision = (number: number, status: string, kind = 'Secret') => {
  const info = { status, description: 'Preparing upgrade', last_deployed: new Date(1_000_000).toISOString() };
  const config = { status: 'pending-review', description: 'shop' };
  const json = JSON.stringify({ info, config, manifest: MANIFEST, hooks: [{ manifest: toManifest(HOOK_JOB) }] });
  const release = gzipSync(json).toString('base64');
  return build(`${kind} sh.helm.release.v1.shop.v${number}`, {
    data: { release: kind === 'Secret' ? btoa(release) : release },
  });
};

/** Polls 100 s after the action started revision 5 with a timeout of 300 s, and again after `waitMs`. */
const recover = async (objects: KubeObject[], waitMs: number, writeResult = 'ok') => {
  const marked: string[] = [];
  const send = async ({ ref }: WriteRequest) => {
    marked.push(ref.name.slice(-2));
    return { kind: writeResult, message: '' };
  };
  const session = { cluster: { ...createFakeCluster({ objects }), send }, pendingRevisions: new Map() };
  const stable = build('Deployment', {}, { annotations: { [HELM_REVISION_ANNOTATION]: '5' } });
  const options = { timeoutMs: 300_000, log: () => undefined };
  const poll = (now: number) =>
    recoverOwnPendingRevision({ ...session, clock: { now: () => now } } as never, REVISION, stable, options);
  await poll(1_100_000);
  return [(await poll(1_100_000 + waitMs)).kind, ...marked];
};

const PENDING = buildRevision(5, 'pending-upgrade');
const FAILED = buildRevision(5, 'failed');
const ROLLBACK = buildRevision(6, 'pending-rollback');

test.each([
  ['gives Helm 30 s to exit', [PENDING], 29_999, ['waiting']],
  ['fails an idle revision', [PENDING, DONE_JOB], 30_000, ['settled', 'v5']],
  ['waits for a hook in another namespace', [PENDING, DONE_JOB, HOOK_JOB], 229_999, ['waiting']],
  ["stops waiting after Helm's timeout", [PENDING, HOOK_JOB], 230_000, ['settled', 'v5']],
  ['waits for the rollback of `--atomic`', [FAILED, ROLLBACK], 1, ['waiting']],
  ['fails the idle rollback of `--atomic`', [FAILED, ROLLBACK], 30_000, ['settled', 'v6']],
  ["leaves somebody else's upgrade", [FAILED, buildRevision(6, 'pending-upgrade')], 30_000, ['settled']],
  ["leaves somebody else's rollback", [buildRevision(5, 'deployed'), ROLLBACK], 30_000, ['settled']],
])('recovery %s', async (_, objects, waitMs, expected) => {
  expect(await recover(objects, waitMs)).toEqual(expected);
});

test.each([
  ['conflict', 'waiting'],
  ['forbidden', 'blocked'],
  ['invalid', 'blocked'],
  ['unreachable', 'unreachable'],
])('a write that ends as %s leaves the recovery %s', async (error, expected) => {
  expect(await recover([PENDING], 30_000, error)).toEqual([expected, 'v5']);
});

test.each(['Secret', 'ConfigMap'])('edits a revision in a %s without changing its values or hooks', async (kind) => {
  const read = async (object: unknown) => {
    const cluster = createFakeCluster({ objects: [object as KubeObject] });
    const result = await readStoredHelmRevision(cluster, REVISION, new AbortController().signal);
    if (result.kind !== 'ok') throw new Error(result.message);
    return result.value;
  };
  const pending = await read(buildRevision(5, 'pending-upgrade', kind));
  const failed = await read(markRevisionFailed(pending, 'shop').body);
  expect([failed.status, failed.object.metadata.labels]).toEqual(['failed', { status: 'failed' }]);
  expect(JSON.parse(failed.releaseJson).config).toEqual(JSON.parse(pending.releaseJson).config);
  expect((await read(buildReplaceManifestRequest(pending, '$&').body)).manifests).toEqual(['$&', toManifest(HOOK_JOB)]);
});
