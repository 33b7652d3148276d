import { expect, test } from 'vitest';
import { buildRollbackFromRecord } from '../../../../../src/releases/whole-release/plan/apply-rollback.ts';
import { object, setUp, toRef, withRecord, workload } from './fixtures.ts';

const containers = [{ name: 'worker', envFrom: [{ secretRef: { name: 'gone' } }, { secretRef: { name: 'keys' } }] }];
const LIVE = [
  withRecord(workload('Deployment/web'), {}),
  withRecord(workload('Deployment/api'), { digest: 'other' }),
  object('Deployment/worker', { spec: { template: { spec: { containers } } } }),
  object('Secret/keys'),
];
const [INCOMPLETE, UNKNOWN] = ['rollback-incomplete', 'rollback-secret-unknown'];
const DELETED_RECORD = { rollbackRecords: [{ name: 'gone', digest: 'd' }] };

test.each<[string, { id?: string; when?: string; record?: object; spec?: object }, string[]]>([
  ['undoes a restart', {}, []],
  ['halts if the record was deleted', { record: DELETED_RECORD }, [INCOMPLETE]],
  ['rejects a deleted Secret that a pod reads', { id: 'Secret/gone' }, [UNKNOWN, INCOMPLETE]],
  ['rejects an overwritten Secret', { id: 'Secret/keys', record: { rollbackRecords: [] } }, [UNKNOWN, INCOMPLETE]],
  ['goes on with an existing Secret after version 1.0.0', { id: 'Secret/keys' }, [INCOMPLETE]],
  ['goes on without a Secret that no pod reads', { id: 'Secret/unused' }, [INCOMPLETE]],
  [
    'rejects a stable that had a canary',
    { id: 'Deployment/web', when: 'canary' },
    ['rollback-no-revision', INCOMPLETE],
  ],
  ['rejects Deployments of two releases', { spec: { groupDeployments: ['web', 'api'] } }, ['rollback-released-apart']],
])('a rollback without the earlier objects on record %s', async (_, { id, when = 'after', record, spec }, rules) => {
  const { planning, findings, report } = setUp(LIVE, spec);
  const changes = [{ ref: toRef('Deployment/worker'), action: 'restart', when: 'after' }];
  if (id !== undefined) changes.push({ ref: toRef(id), action: 'update', when });
  const result = await buildRollbackFromRecord(
    planning,
    { via: 'apply', digest: 'old', changes, ...record } as never,
    report,
  );
  expect((result.ok ? findings : result.problem).map(({ rule }) => rule)).toEqual(rules);
  expect(result.ok && result.value.haltMessage !== undefined).toBe(rules.includes(INCOMPLETE));
});
