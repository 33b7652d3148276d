import { describe, expect, test } from 'vitest';
import { listRepositoryFiles, readRepositoryFile } from '../../scripts/sources.ts';
import { CLUSTER_CHECKS } from '../../src/preflight/rules/index.ts';

const e2eSuiteText = listRepositoryFiles('test/e2e/suites/clusters/*.ts', 'test/e2e/real-node/*.ts')
  .map(readRepositoryFile)
  .join('\n');
const names = CLUSTER_CHECKS.map(({ name }) => name);

describe('the cluster checks', () => {
  test('every cluster check has a unique kebab-case name', () => {
    expect(names.filter((name) => !/^[a-z]+(-[a-z]+)*$/.test(name))).toEqual([]);
    expect(new Set(names).size).toBe(names.length);
  });

  test('every cluster check has an e2e case on a real API server', () => {
    expect(names.filter((name) => !e2eSuiteText.includes(`'${name}'`))).toEqual([]);
  });

  test('cluster checks need only optional RBAC permissions', () => {
    const requiredPermissions = CLUSTER_CHECKS.flatMap(({ permissions }) => permissions).filter(
      ({ verbs }) => verbs.length > 0,
    );

    expect(requiredPermissions).toEqual([]);
  });
});
