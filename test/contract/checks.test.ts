import { describe, expect, test } from 'vitest';
import { files, textOf } from '../../scripts/sources.ts';
import { CLUSTER_CHECKS } from '../../src/rules/index.ts';

const suite = files('test/e2e/suites/clusters/*.ts', 'test/e2e/real-node/*.ts').map(textOf).join('\n');
const names = CLUSTER_CHECKS.map(({ name }) => name);

describe('the list of checks', () => {
  test('has names of one form, each once', () => {
    expect(names.filter((name) => !/^[a-z]+(-[a-z]+)*$/.test(name))).toEqual([]);
    expect(new Set(names).size).toBe(names.length);
  });

  test('has a case on the real API server for each', () => {
    expect(names.filter((name) => !suite.includes(`'${name}'`))).toEqual([]);
  });

  test('asks for no right that is not optional: what cannot be read is told, and refuses nothing', () => {
    const needed = CLUSTER_CHECKS.flatMap(({ permissions }) => permissions).filter(({ verbs }) => verbs.length > 0);

    expect(needed).toEqual([]);
  });
});
