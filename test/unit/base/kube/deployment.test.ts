import { expect, test } from 'vitest';
import { isUpdateUnfinished } from '../../../../src/base/kube/deployment.ts';

test.each([
  ['NewReplicaSetAvailable', 2, false],
  ['NewReplicaSetAvailable', 0, true],
  ['ProgressDeadlineExceeded', 2, true],
])('with the reason %s and %i of 2 pods updated, an update is unfinished: %s', (reason, updatedReplicas, expected) => {
  const status = { replicas: 2, updatedReplicas, conditions: [{ type: 'Progressing', reason }] };

  expect(isUpdateUnfinished({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, status })).toBe(
    expected,
  );
});
