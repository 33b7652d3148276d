import { expect, test } from 'vitest';
import { CATALOGS_BY_HEADING } from '../../scripts/rules.ts';
import { listRepositoryFiles, readRepositoryFile, stripSourceComments } from '../../scripts/sources.ts';
import { RULE_CATALOG } from '../../src/base/findings/catalog/index.ts';

const ruleIds = Object.values(CATALOGS_BY_HEADING).flatMap(Object.keys);

test('rule ids are kebab-case and unique across the catalogs', () => {
  expect(ruleIds.filter((id) => !/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(id))).toEqual([]);
  expect(ruleIds.filter((id, index) => ruleIds.indexOf(id) !== index)).toEqual([]);
  expect(ruleIds.toSorted()).toEqual(Object.keys(RULE_CATALOG).sort());
});

test('every pre-flight rule id is used in src/', () => {
  const sources = listRepositoryFiles('src/**/*.ts').filter((file) => !file.startsWith('src/base/findings/catalog/'));
  const code = sources.map((file) => stripSourceComments(readRepositoryFile(file))).join('\n');

  expect(ruleIds.filter((id) => !code.includes(`'${id}'`))).toEqual([]);
});

// An id in a comment or a golden file does not count. The `rules` of a scenario do, because they must be reported.
test('every rule id is named in a test or a scenario', () => {
  const testFiles = listRepositoryFiles('test/**/*.test.ts', 'test/conformance/*.ts');
  const code = testFiles.map((file) => stripSourceComments(readRepositoryFile(file))).join('\n');
  // Parsing all scenarios as YAML would take seconds.
  const scenarios = listRepositoryFiles('test/scenarios/*/**/*.yaml').map(readRepositoryFile).join('\n');
  const namedIds = new Set(`${code} ${scenarios.match(/^ *rules: \[.*/gm)}`.match(/[\w-]+/g));

  expect(ruleIds.filter((id) => !namedIds.has(id))).toEqual([]);
});
