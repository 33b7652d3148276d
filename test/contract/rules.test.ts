import { expect, test } from 'vitest';
import { CATALOGS } from '../../scripts/rules.ts';
import { files, textOf, withoutComments } from '../../scripts/sources.ts';
import { RULE_CATALOG } from '../../src/findings/catalog/index.ts';

const ids = Object.values(CATALOGS).flatMap(Object.keys);

test('rule ids are kebab-case and unique across the catalogs', () => {
  expect(ids.filter((id) => !/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(id))).toEqual([]);
  expect(ids.filter((id, index) => ids.indexOf(id) !== index)).toEqual([]);
  expect(ids.toSorted()).toEqual(Object.keys(RULE_CATALOG).sort());
});

test('every rule is used in src', () => {
  const sources = files('src/**/*.ts').filter((file) => !file.startsWith('src/findings/catalog/'));
  const code = sources.map((file) => withoutComments(textOf(file))).join('\n');

  expect(ids.filter((id) => !code.includes(`'${id}'`))).toEqual([]);
});
