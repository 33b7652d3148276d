import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  findEarlierLiveRevision,
  type HelmRevision,
  parseHelmRevision,
} from '../../../../src/releases/whole-release/helm/history.ts';

const OPERATIONS = ['upgrade', 'failed upgrade', 'killed upgrade', 'rollback', 'failed rollback'];

/**
 * Builds a release history as Helm does (pkg/action/upgrade.go and rollback.go). Also records each revision's real
 * content, and whether it was ever live.
 */
const simulateHelmHistory = (operations: readonly (readonly [string, number])[]) => {
  const history = [{ revision: 1, status: 'deployed', description: 'Install complete', content: 1, wasLive: true }];
  for (const [operation, choice] of operations) {
    const latest = history.at(-1) as (typeof history)[number];
    const revision = history.length + 1;
    const liveRevisions = history.filter(({ wasLive }) => wasLive);
    const target = liveRevisions[choice % liveRevisions.length] as (typeof history)[number];
    const isRollback = operation.endsWith('rollback');
    if (latest.status.startsWith('pending') && !isRollback) continue;
    const wasLive = operation === 'upgrade' || operation === 'rollback';
    if (wasLive) for (const earlier of history) if (earlier.status === 'deployed') earlier.status = 'superseded';
    if (operation === 'failed rollback') latest.status = 'superseded';
    const [status = '', description = ''] =
      {
        upgrade: ['deployed', 'Upgrade complete'],
        'failed upgrade': ['failed', 'Upgrade "shop" failed: timed out'],
        'killed upgrade': ['pending-upgrade', 'Preparing upgrade'],
        rollback: ['deployed', `Rollback to ${target.revision}`],
        'failed rollback': ['failed', 'Rollback "shop" failed: conflict'],
      }[operation] ?? [];
    history.push({
      revision,
      status,
      description,
      content: operation === 'rollback' ? target.content : revision,
      wasLive,
    });
  }
  return history;
};

test('a Helm rollback targets the revision that was live before the last live one', async () => {
  const anyOperations = fc.array(fc.tuple(fc.constantFrom(...OPERATIONS), fc.nat(9)), { maxLength: 10 });
  await fc.assert(
    fc.property(anyOperations, (sequence) => {
      const history = simulateHelmHistory(sequence);
      const current = history.findLast(({ wasLive }) => wasLive);
      const expected = history.findLast(({ wasLive, content }) => wasLive && content !== current?.content);
      const revisions = history.map(parseHelmRevision);
      const live = revisions.findLast(({ wasLive }) => wasLive) as HelmRevision;

      expect(findEarlierLiveRevision(revisions, live)?.number).toBe(expected?.revision);
    }),
    { numRuns: 1_000 },
  );
});
